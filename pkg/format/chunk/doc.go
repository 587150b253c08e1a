// Package chunk reads and writes Loki's chunk bytes, versions 1 to 4 (FORMAT.md).
//
// A Chunk is a sequence of Blocks of one stream. There are three ways to get or store one:
//
//   - Open and OpenRef make a Chunk from an object of the bucket.
//   - A Builder makes a Chunk from entries as they arrive. It returns a snapshot of it at any time. Its head block is
//     the one that new entries are appended to.
//   - Marshal encodes any Chunk as an object and its key.
//
// Readers treat all Chunks alike. They Decompress a block into a Batch and search Buf as a whole. If something was
// found, they Decode the block into columns. Iterate and Merge go over the entries of several chunks in order, with
// deduplication: equal entries are returned once. Only identity.go says which entries are equal.
//
// The package does no I/O, has no clock and starts no goroutine.
//
// Caveats:
//
//   - A Chunk aliases the bytes from which it was opened. They must not change while it is in use.
//   - The next use of a Batch or an Iterator overwrites what it returned before. Strings of metadata live as long as
//     the chunk.
//   - A Builder and its Chunks share memory without locks. This is safe because bytes are only ever appended: a reader
//     sees the part that existed when it got its Chunk. A buffer that a reader may hold is left to the garbage
//     collector; other buffers are reused.
//   - Input is untrusted. Sizes are checked against the length of the data before memory is allocated. Checksums are
//     verified when a block or the symbols are decoded. Every failure wraps ErrCorrupt and has the position.
package chunk
