//go:build !linux

package mapped

import (
	"errors"
	"os"
)

// allocate gives a file its size. Its blocks are allocated when they are written.
func allocate(f *os.File, size int64) error { return f.Truncate(size) }

// moveToMemory fails: a file keeps its blocks until its last reader has ended.
func moveToMemory(*os.File, []byte) error { return errors.ErrUnsupported }
