package atomicfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
)

// Replace writes a file atomically, and creates its directory if there is none.
func Replace(path string, b []byte, perm fs.FileMode) error {
	return ReplaceWith(path, perm, func(w io.Writer) error {
		_, err := io.Copy(w, bytes.NewReader(b))
		return err
	})
}

// ReplaceWith is Replace for content that write produces. If write fails, the old file stays. Each call has a temporary
// file of its own, so that calls may overlap: the last one wins.
func ReplaceWith(path string, perm fs.FileMode, write func(io.Writer) error) error {
	dir := filepath.Dir(path)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("cannot create the directory of %s: %w", path, err)
	}
	// The umask applies to a new file, but not to a chmod.
	f, err := os.OpenFile(fmt.Sprintf("%s.tmp-%x", path, rand.Uint64()), os.O_WRONLY|os.O_CREATE|os.O_EXCL, perm)
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	defer func() { _ = os.Remove(f.Name()) }() // after a success it has been renamed
	err = errors.Join(write(f), f.Sync(), f.Close())
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err == nil {
		err = SyncDir(dir)
	}
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	return nil
}

// SyncDir makes the names in a directory durable. It succeeds on file systems that cannot sync a directory, such as
// those of Windows and some mounts of SMB or virtiofs: nothing more can be done there.
func SyncDir(dir string) error {
	d, err := os.Open(dir) //nolint:gosec // the caller's directory
	if err != nil {
		return err
	}
	return errors.Join(unlessUnsupported(d.Sync()), d.Close())
}

// unlessUnsupported returns the error of a directory's sync, unless it says that the file system has no such call.
func unlessUnsupported(err error) error {
	for _, known := range []error{errors.ErrUnsupported, fs.ErrPermission, syscall.EINVAL, syscall.EBADF, syscall.ENOTTY} {
		if errors.Is(err, known) {
			return nil
		}
	}
	return err
}
