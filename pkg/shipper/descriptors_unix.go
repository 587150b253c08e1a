//go:build unix

package shipper

import "syscall"

// descriptorLimit returns the number of files that the process may have open.
func descriptorLimit() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return manyDescriptors
	}
	return int(min(limit.Cur, manyDescriptors))
}
