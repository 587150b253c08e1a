//go:build linux || darwin || freebsd

package mapped

import (
	"errors"
	"os"
	"runtime"
	"syscall"
)

// CanMap is set if writes to a file are visible at once in its mapping.
const CanMap = true

// mapSegment creates a segment in a file without a name, so that nothing is left of it when the process ends.
func mapSegment(dir string, size int) (*Segment, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	f, err := os.CreateTemp(dir, "records-*")
	if err != nil {
		return nil, err
	}
	if err = errors.Join(os.Remove(f.Name()), f.Truncate(int64(size))); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	data, err := syscall.Mmap(int(f.Fd()), 0, size, syscall.PROT_READ, syscall.MAP_SHARED)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	s := &Segment{Data: data, file: f}
	runtime.AddCleanup(s, func(data []byte) { _ = syscall.Munmap(data) }, data)
	return s, nil
}
