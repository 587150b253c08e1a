// Package columns is a columnar cache of what queries extract from the lines of blocks: the fields that parsers find,
// and whether line filters keep a line. The next query with the same parser or filter reads columns instead of lines.
// It has the columns that skip indexes lack, in the same encoding.
//
// Terms:
//
//   - BlockID: identifies a compressed block by its stream and its content, both in the memory of an ingester and in
//     the bucket. So the columns of a block stay valid when its chunk is flushed.
//   - Column: the values that one field has in the entries of a block, dictionary-encoded.
//   - Cache: the columns of many blocks, in mapped files (package mapped), with eviction of those that were not used
//     lately.
//
// After a cache miss a query reads the lines, and calls Ask. Columns are built at the second miss of a block (admission
// by a doorkeeper): a query that runs once neither pays for them nor evicts those of a dashboard. They are built in the
// background from the block that the query has read (Build).
//
// A table runs several queries over the same fields, so its first query may build their columns itself. The columns of
// tables get only a share of the cache (PutOnTrial).
//
// The cache is optional: if a column is missing, the lines are read. It is empty after a restart.
package columns
