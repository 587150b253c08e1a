//go:build !linux

package filesystem

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"

	"logstore/internal/atomicfile"
)

// syncFilesystem flushes every file and directory below dir to the disk, one by one: this system has no call for all
// at once.
func syncFilesystem(dir string) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return ignoreAbsent(err)
		}
		if entry.IsDir() {
			return ignoreAbsent(atomicfile.SyncDir(path))
		}
		f, err := os.Open(path)
		if err != nil {
			return ignoreAbsent(err)
		}
		return cmp.Or(f.Sync(), f.Close())
	})
}
