// Package home keeps one kind of state, such as the rule groups, in one object store: its home. When the configuration
// names another home, the state is carried over once. Otherwise no other store is read or written.
//
// Terms:
//
//   - record: an object beside the state, which says whether the state lives in that store, is arriving, or has left
//     (FORMAT.md). Its ID tells the state of one installation from that of another. Its epoch grows with each move.
//   - note: a file on the member's disk with the store, the ID and the epoch that the member has used last.
//   - view: what a member tells its peers: where it keeps the state, and which stores its configuration names.
//   - item: the unit that is carried, such as an object or a delete request.
//
// # A move
//
//  1. The new store gets the record "arriving", so that a crash leaves no half of the state that looks whole.
//  2. The old store gets the record "left". A member of a cluster reads the record after each write. If the state has
//     left meanwhile, the member repeats the write in the new home. So the copy misses no write.
//  3. The items are copied. Items that the new store has from an earlier stay are replaced or removed.
//  4. The new store gets the record "home".
//
// Nothing is removed from the old store, because another cluster may use it. Nothing is written to a store in which
// the state of another installation lives (plan.go).
//
// Members get a new configuration one by one. The state stays in a store that all of them name, and moves when all of
// them want the same home (peers.go).
//
// A period that is taken back may take the settings of its store with it. So a member whose configuration has several
// stores keeps a copy of the state on its disk, and carries that copy back if the former home cannot be opened.
//
// Lock order: settling, copying, mu. The first two serialize I/O.
package home
