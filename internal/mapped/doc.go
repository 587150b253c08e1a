// Package mapped keeps records in memory-mapped files without names (mmap): they are in the page cache, which the
// kernel can evict, and nothing is left of them when the process ends. Where files cannot be mapped, or no directory is
// given, records are on the heap.
package mapped
