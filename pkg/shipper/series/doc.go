// Package series decodes the streams and chunks of one tenant in one index file, and matches queries against them. It
// opens no file and keeps no cache: package shipper does both, and merges the results of the files of a table.
//
// A bbolt file has no postings. DecodeSet reads its streams into a Set, which builds them. The chunks of the matching
// streams are then either sought in the file (LookupChunks), or taken from all of its rows in memory (ChunkRows).
//
// The short form of a bbolt file (Short) yields the same Set and ChunkRows for less work.
//
// A TSDB file has postings of its own, which a TSDBReader uses. The labels that it has decoded can be kept for later
// lookups (TSDBStreams).
//
// Matchers and query shards are evaluated in the same way on both kinds of files (match.go).
//
// A Set, ChunkRows and TSDBStreams have no pointer into their file, are immutable once they are returned, and are safe
// for concurrent use.
package series
