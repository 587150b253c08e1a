//go:build !unix

package filesystem

import "os"

func openObject(path string, flags int) (*os.File, error) { return os.OpenFile(path, flags, 0o644) }

func renameObject(from, to string) error { return os.Rename(from, to) }
