// Package leader elects the one member that may change the index, and makes the writes of earlier leaders harmless. The
// documentation of package leader argues why that suffices, and ../FORMAT.md describes the objects.
//
// The Lock decides who leads. A leader begins each pass with a Term, which has the notices of its predecessors, and
// announces its own writes that would do harm if they arrived late. Every member reads the notices through a Watch.
//
// Locks: the mutexes of a Lock and of a Watch are innermost locks, and are not held over I/O. A Term holds its mutex
// while it writes the horizon.
package leader
