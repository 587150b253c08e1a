// Package mapped keeps records in memory-mapped files without names (mmap): they are in the page cache, which the
// kernel can evict, and nothing is left of them when the process ends. Where files cannot be mapped, or no directory is
// given, records are on the heap.
//
// Files take their blocks from the budget of the disk (package diskbudget) before they are mapped, so no access to a
// mapping needs a block that a full disk could refuse. While the disk has no room, new segments are on the heap. A ring
// gives its blocks back on demand, also those of segments that are still being read (disk.go).
//
// Lock order: Ring.growing, Ring.releasing, the lock of the Ring. The first two are held during I/O on the disk.
package mapped
