// Package tsdb reads and writes the index files of `store: tsdb`, byte for byte as Loki does. FORMAT.md describes the
// bytes.
//
// Terms:
//
//   - Index: one file in memory, with offset tables of its symbols and postings lists. Opening it checks the sections.
//     The records of series and the postings lists are checked when they are read.
//   - reference: the number of a series in its file. It is the offset of the series divided by 16.
//   - Postings: the inverted index, from each label value to the series that have it. Select evaluates matchers on it,
//     for the rows of package boltindex, too.
//   - Series: labels by symbol, the fingerprint, and where its chunks begin. Reader.Series fills a Series; one can be
//     used for many calls.
//   - Chunk: bounds, size and checksum of one chunk. Together with the tenant and the fingerprint they make up the
//     object key.
//   - Builder: encodes a file from series. The file depends on what was added, not on the order.
//   - Rows: converts rows of package schema to series, for lookups or for a file. Members and the compactor keep every
//     index as such rows until it is uploaded.
//
// A file holds one tenant, or all tenants. In a file of all tenants each series has the label TenantLabel. Lookups add
// a matcher for it, and Series.Labels omits it.
//
// The package is pure: no I/O, no clock, no goroutine. Other programs write to the bucket, too. So every fault in a
// file is an error that wraps ErrCorrupt. No input causes a panic, or allocations much larger than the input.
//
// An Index is immutable and safe for concurrent use. A Reader, a Builder and Rows are not. Strings that are returned
// are copies and stay valid without the file's bytes.
package tsdb
