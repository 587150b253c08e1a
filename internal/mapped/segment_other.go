//go:build !(linux || darwin || freebsd)

package mapped

import (
	"errors"
	"os"
)

// CanMap is not set: segments are on the heap.
const CanMap = false

func mapFile(string, int) (*os.File, []byte, error) { return nil, nil, errors.ErrUnsupported }

func unmap([]byte) {}
