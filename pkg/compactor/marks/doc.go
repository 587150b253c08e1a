// Package marks owns the keys, the encoding and the damage of deletion marks (../FORMAT.md).
//
// A deletion mark proposes a chunk for removal from some time on. It decides nothing: the compactor removes the chunk
// only if no table references it. An Object has the marks of one Kind from one change of a table. The marks of expired
// chunks have an expiry record beside them, with what the index said of these chunks.
//
// Readers get the marks before the damage of an object, together with an error that satisfies objstore.IsDamaged.
package marks
