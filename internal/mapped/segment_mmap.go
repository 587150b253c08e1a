//go:build linux || darwin || freebsd

package mapped

import (
	"errors"
	"os"
	"syscall"
)

// CanMap is set if writes to a file are visible at once in its mapping.
const CanMap = true

// mapFile creates and maps a file without a name, so that nothing is left of it when the process ends.
func mapFile(dir string, size int) (*os.File, []byte, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, nil, err
	}
	f, err := os.CreateTemp(dir, "records-*")
	if err != nil {
		return nil, nil, err
	}
	if err = errors.Join(os.Remove(f.Name()), allocate(f, int64(size))); err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	data, err := syscall.Mmap(int(f.Fd()), 0, size, syscall.PROT_READ, syscall.MAP_SHARED)
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	return f, data, nil
}

func unmap(data []byte) { _ = syscall.Munmap(data) }
