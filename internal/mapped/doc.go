// Package mapped keeps records in memory-mapped files without names (mmap): they are in the page cache, which the
// kernel can evict, and nothing is left of them when the process ends. Where files cannot be mapped, or no directory is
// given, records are on the heap.
//
// Files take their blocks from the budget of the disk (package diskbudget) before they are mapped, so no access to a
// mapping needs a block that a full disk could refuse. While the disk has no room, new segments are on the heap. A ring
// gives its blocks back on demand, also those of segments that are still being read (disk.go).
//
// A mapping is no Go memory: a slice of it keeps nothing alive. So a segment counts its pins, and is unmapped when it
// has been evicted and has none left. The owner of a ring pins a segment for one lookup (Ring.Pin), and hands a record
// out only through the Pins of the query that asks for it. The query releases them all when it ends. A caller without
// Pins gets copies, so forgetting them costs time, not safety.
//
// Lock order: Ring.growing, Ring.releasing, the lock of the Ring. The first two are held during I/O on the disk.
package mapped
