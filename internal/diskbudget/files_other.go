//go:build !unix

package diskbudget

import "io/fs"

// Occupied returns the size of a file: this system does not report its blocks.
func Occupied(info fs.FileInfo) int64 { return info.Size() }

// deviceOf returns 0: all directories count as one volume.
func deviceOf(string) uint64 { return 0 }
