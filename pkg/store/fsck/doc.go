// Package fsck checks the consistency of a bucket from outside the running store. It reads every table and every chunk,
// and reports where the index and the chunks differ, such as orphans: chunks that no table references. It can also
// rebuild the index from the chunks. The command-line tools use it, and so do the tests that kill the store and then
// check the bucket.
//
// Terms:
//
//   - Bucket: the periods of a configuration, with the buckets of their tables and chunks.
//   - Table: the index of one day, as it is listed. File: one of its objects.
//   - Referenced: a chunk that an index file references.
//   - Problem: one inconsistency, with its Kind. A Report counts all problems and holds the first of them.
//   - marked, leaving: a chunk with a deletion mark. The compactor removed its rows from the index, and removes its
//     object later. No table references it, and none should: deleted lines would reappear.
//   - Deletions: delete requests that were processed while no table referenced a chunk. They are applied to the chunk
//     when it is indexed.
//   - Copy: indexes chunks again, and can copy their objects to another bucket. The chunks are all chunk objects of the
//     bucket (Bucket.List), or those that another index references (Bucket.Indexed).
//   - Contents: the chunks that a table references now. Bucket.ChunksOf is their only reader (live_table.go).
//   - Fault: why one chunk cannot be read from a store that works (unreadable.go).
//   - ChunkSet: chunks that are compared with others by their lines.
//   - Store: a Bucket with the state of its store, as a backup or a migration needs it.
//   - Audit: finds the chunk objects that a migration or a backup has left behind, because the index lacks them.
//   - LokiWAL: a write-ahead log that Loki has left, whose lines the bucket may lack, and their replay.
//
// The package writes to a bucket only in Copy, WithIndex, Receipts.CopyTo and WriteRecord.
//
// A live bucket changes while it is read. So an object that is missing is looked up once more before it is reported. A
// chunk that is younger than Options.Grace need not be in the index yet. Memory grows by 8 bytes for each row and each
// marked chunk, and by about 60 bytes for each chunk.
//
// ChunkSet.Subtract holds a lock while its callback runs, which may do I/O.
package fsck
