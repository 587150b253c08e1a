// Package column encodes the values that one field, or one name of metadata, has in the entries of a block. Skip
// indexes and the cache of columns store them in this form. The bytes are described in ../FORMAT.md.
//
// A Builder encodes a column, and a Column decodes it. The usual encoding is a dictionary of the distinct values with
// the bit-packed number of each entry's value (column.go, bitpacking.go). Numbers that seldom repeat are encoded as
// decimals (decimals.go). AppendPacked and ReadPacked also serve the timestamps and line lengths of a block.
//
// The package does no I/O. Decoders validate their input, and report an invalid column by returning false.
package column
