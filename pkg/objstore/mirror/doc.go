// Package mirror keeps a small set of objects, which may be replaced and removed, alike in several buckets.
//
// The buckets are called places. The first place is the home: the owner of the objects reads and writes there, as do
// earlier releases and Loki. Because all places have all objects, any of them can become the home, and any of them can
// leave the configuration.
//
// A place may be changed by a process that knows nothing of the other places. So changes are not recorded when they are
// made, but found afterwards. Each place has a journal with the hash and the version of each object (FORMAT.md), and
// Sync does this:
//
//  1. It compares each place with its journal. An object with another hash was written there, and gets its time of
//     modification as its version. An object that is gone was removed there, and leaves a tombstone.
//  2. It writes the journals, so that the origin of an object is on record before the object has copies.
//  3. It gives each place the greatest version of each object, and writes the journals again.
//
// A change always has a greater version than the object that it replaced, whatever the clocks say. Of two independent
// writes the later one wins, and a write wins over an independent removal. A bucket that was emptied has lost its
// journal, too, so it removes nothing from the other places, and is filled again.
//
// Any number of processes may call Sync at any time, and it may be interrupted at any point. Buckets have no
// transactions: Sync reads an object again right before it replaces it, and a write between these two requests is lost
// if another place has changed the same object.
//
// The lock of a Mirror serializes the I/O of Sync in one process.
package mirror
