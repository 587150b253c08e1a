// Package skipindex is the format of skip indexes (FORMAT.md). A skip index has statistics, columns and Bloom filters of a
// chunk's blocks, so that queries can skip blocks and answer counts without reading the chunk (predicate pushdown).
//
// Terms:
//
//   - ChunkIndex: the skip index of one chunk, with a filter of the IDs of all its blocks (chunk_filter.go).
//   - Block: the skip index of one block of the chunk: statistics, columns of timestamps, line lengths and metadata, and a
//     Bloom filter.
//   - Probe: the keys of a text, or of a pair of metadata, that a query looks up in the Bloom filters. A Predicate
//     requires at least one of several probes.
//   - zone: one of the partitions of a Bloom filter. A query reads only those of its keys.
//   - Field: a label that the parser json or logfmt makes of the lines. The catalogue of a block has the names and kinds
//     of its fields, and some of them have a column (fields.go, package column). Package pipeline finds them.
//   - Bounds: the least and the greatest value of a numeric field, in a block or in a whole chunk (AsBlock).
//   - group: one of the partitions of a chunk's fields. A query reads only those of its fields.
//   - vocabulary: the runs of letters in a chunk, and which of them each line has (vocabulary.go). A WordReader finds
//     the lines that pass a WordTest in it.
//   - Group: the skip index of small blocks of several streams, with one Bloom filter. It exists only in memory.
//   - Bundle: the skip indexes of many chunks in one object, with their parts stored separately.
//
// Build makes a Block. MayContain reports whether a Block may have lines that match. It has false positives, but never
// false negatives. The tokenizer extracts words, n-grams of letters, and keys of IDs, numbers and addresses from the
// lines. So filters also find text within a word (tokenizer.go, ids.go). A filter is sized by its keys (sizing.go).
//
// Timestamps are rounded up to milliseconds, or to seconds where that saves much. So comparisons with a timestamp of
// whole units are exact. Clean reports whether they are.
//
// The package does no I/O and starts no goroutine. A skip index can always be rebuilt from its chunk. If one is missing,
// invalid or corrupt, the chunk is read instead.
//
// Caveats: a ChunkIndex points into the bytes from which it was opened. Open verifies the checksums of all parts.
// The contents of a column are only validated when it is decoded. An invalid one counts as missing.
package skipindex
