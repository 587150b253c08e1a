package filesystem

import (
	"cmp"
	"os"

	"golang.org/x/sys/unix"
)

// syncFilesystem flushes the whole file system that contains dir to the disk.
func syncFilesystem(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return cmp.Or(unix.Syncfs(int(d.Fd())), d.Close())
}
