// Package boltindex reads and writes one table file of the index: a bbolt database with the rows of package schema. No
// other package uses bbolt. FORMAT.md describes the bytes.
//
// Terms:
//
//   - File: an open table file. Open opens it for reading, after Check has read all of it. No file changes.
//   - Cursor: a position in the rows of one tenant. File.View passes it to a function.
//   - Builder: writes a whole file from ascending rows, page after page, without a transaction. This costs a tenth of
//     putting the rows into a database. Build feeds it from memory, and Merge from other files. What Build or Merge has
//     written is on disk when it returns.
//   - Check: reads all pages of a file that this process did not write. bbolt trusts the file that it maps: a torn or
//     invalid file makes it panic or fault. So each page is checked before bbolt maps such a file.
//   - Compress and Unpack: convert a file to the gzip object in the bucket, and back.
//
// Caveats: the slices that a Cursor returns are parts of the mapped file. They are valid until the View ends, and must
// not be changed. A file that shrinks while it is mapped causes a fault. View turns this fault, and any panic of bbolt,
// into an error.
//
// A File is safe for concurrent use. The package has no locks of its own.
package boltindex
