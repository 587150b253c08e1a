//go:build !linux && !darwin

package logfile

import "os"

// openChecked checks nothing. On Windows, to create a symbolic link is a privilege.
func openChecked(path string, flag int, _ []uint32) (*os.File, route, error) {
	return openUnchecked(path, flag)
}
