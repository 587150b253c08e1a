// Package blockcache keeps the decoded entries of blocks that the pages of a log query would read again and again.
//
// A page of many streams takes a few entries from one block of each. The cache stores a block in sections of a few
// kilobytes, so that a page reads only the sections of its time. The sections are in files, because one block of each
// stream may be more than the memory. They are copied from there, and so do not add to the resident memory.
//
// A key names immutable content, so nothing is ever invalidated. Which chunks a query reads is not decided here.
// Package engine decides what is cached (log_cache.go).
//
// Lock order: the lock of the ring, Cache.mu.
package blockcache
