package diskbudget

import (
	"os"
	"path/filepath"
)

// nearestExisting returns the absolute path of a directory, or of its nearest ancestor that exists.
func nearestExisting(dir string) string {
	dir = absolute(dir)
	for {
		if _, err := os.Stat(dir); err == nil || filepath.Dir(dir) == dir {
			return dir
		}
		dir = filepath.Dir(dir)
	}
}

func absolute(path string) string {
	if whole, err := filepath.Abs(path); err == nil {
		return whole
	}
	return path
}

// mountPoint returns the topmost ancestor of a directory that is on the same device.
func mountPoint(dir string, device uint64) string {
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		dir = resolved
	}
	for filepath.Dir(dir) != dir && deviceOf(filepath.Dir(dir)) == device {
		dir = filepath.Dir(dir)
	}
	return dir
}
