// Package copies encodes bundles of copies: the entries of many tiny chunks of one tenant and day, compressed together.
// A query reads one such object in place of hundreds of chunks. FORMAT.md has the layout.
//
// The key of a chunk has the checksum of its object, so a copy is never outdated. The index alone says which chunks a
// query reads. Package skipstore decides which chunks are copied.
package copies
