// Package compress has the codecs of chunk blocks, with Loki's numbers and names.
//
// An Encoding is one codec with its parameters. AppendCompress writes one complete stream to the end of a buffer.
// AppendDecompress reads one complete stream and appends its content to a buffer. Coders and their tables are pooled,
// so neither allocates memory when the buffer is large enough.
//
// Any implementation of a format can read what this package writes. The package reads what any of them writes: several
// gzip members, linked LZ4 blocks, zstd frames with or without a size, skippable snappy frames.
//
// Caveats:
//
//   - The caller passes the largest size that it accepts. Memory grows with the decompressed bytes, not with the size
//     that a header claims. Every failure is ErrCorrupt or ErrTooLarge.
//   - The package cannot detect all damage: none, flate and the LZ4 frames that it writes have no checksum. Chunks have
//     their own checksums.
//
// All functions may be called concurrently.
package compress
