// Package foreign recognizes the files that other programs leave in a directory or a bucket: the metadata of file
// managers, the backups of editors, the markers of directories, and the copies that sync tools make after a conflict.
//
// Such a file is neither read nor removed. A copy is valid, but it is never updated: the copy of an index file would
// keep the rows of deleted lines.
package foreign
