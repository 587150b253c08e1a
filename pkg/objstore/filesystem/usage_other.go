//go:build !linux

package filesystem

import "errors"

// DiskSpace returns an error: it is implemented on Linux only.
func DiskSpace(string) (used, size int64, err error) {
	return 0, 0, errors.New("disk usage is not available on this system")
}
