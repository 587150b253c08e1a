// Package skipstore stores the skip indexes of chunks (package skipindex) in the bucket, and caches them in memory-mapped
// files. Queries read the missing ones with few requests.
//
// Terms:
//
//   - Store: reads, caches and writes the skip indexes of all chunks.
//   - cache: the records of skip indexes that were read or written, in memory-mapped files with LRU eviction
//     (mmap_cache.go). Queries read single fields of a record without decoding it. Missing skip indexes are cached, too.
//   - bundle: an object with the skip indexes of many chunks of a tenant and a day. FlushBuffer writes bundles of new
//     chunks, and package bundler merges them. A query lists the bundles of its own days (lists.go).
//   - shared object: the small bundles of many tenants in one object, each in a section (shared_objects.go). A query
//     looks there for the chunks that the tenant's own bundles lack.
//   - write buffer: the skip indexes that FlushBuffer will upload. A process that is killed loses them, and its next
//     start builds them again (store.RestoreSkipIndexes). If that fails, queries read the chunks instead, until package
//     bundler has rebuilt the skip indexes after the end of the day.
//   - slice: a piece of a new bundle in the cache that members share, such as Redis (write_through.go).
//   - copy: the entries of a tiny chunk in a bundle of copies (package copies). copy_write.go writes it, and
//     copy_read.go decides when a query reads it in place of the chunk's object.
//   - Erasure: the removal of single skip indexes and copies from the bucket, for delete requests (erase.go).
//   - QueryBatch: the chunks of one query. Its missing skip indexes are read with coalesced range requests (coalesce.go). A
//     miss also reads the same parts from the bundles of its other days, so that a month takes one round trip
//     (readahead.go).
//   - sieve: a search for an ID first asks the ID tables of large bundles, and then reads only the skip indexes of the
//     chunks that these leave (sieve.go).
//
// The skip index of a small chunk that has none is built and cached when a query first reads the chunk. A damaged skip
// index counts as missing, and the chunk is read instead.
//
// Mutexes guard the caches. None is held during a request. Goroutines that read bundles end with the context of their query.
// FlushBuffer waits for those that write bundles.
package skipstore
