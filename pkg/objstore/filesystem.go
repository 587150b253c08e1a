package objstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
)

// tempPrefix begins the name of a file that is still being written. No key may have a name that begins so.
const tempPrefix = ".logstore-tmp-"

// FilesystemConfig configures a bucket in a directory.
type FilesystemConfig struct {
	// Directory is the root: the object with the key "a/b" is the file Directory/a/b.
	Directory string
}

// Validate checks the configuration.
func (c FilesystemConfig) Validate() error {
	if c.Directory == "" {
		return errors.New("directory of the filesystem store must not be empty")
	}
	return nil
}

// Filesystem is a bucket in a directory. Each object is a file with its key as path (filesystem_names.go has the
// exception). Keys cannot lead out of the directory; a symbolic link inside it is followed, so that parts of it may
// lie on other disks. An object survives a crash of the process as soon as Put returns, and a crash of the machine
// once Sync has returned.
type Filesystem struct {
	root  string
	run   uint64 // distinguishes the temporary files of processes that share the directory
	temps atomic.Uint64
}

// NewFilesystem opens a bucket and creates its directory if that is missing.
func NewFilesystem(cfg FilesystemConfig) (*Filesystem, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	root, err := filepath.Abs(cfg.Directory)
	if err == nil {
		err = os.MkdirAll(root, 0o755)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot open the filesystem store: %w", err)
	}
	return &Filesystem{root: root, run: rand.Uint64()}, nil
}

// IsDirectory reports whether the objects of a bucket are files.
func IsDirectory(b Bucket) (is bool) {
	_ = EachInner(b, func(inner Bucket) error {
		_, is = inner.(*Filesystem)
		return nil
	})
	return is
}

// Name implements Bucket.
func (f *Filesystem) Name() string { return "filesystem " + f.root }

// Put implements Bucket. The body is written to a temporary file in the object's directory, which is then renamed, so
// that no reader ever sees half an object.
func (f *Filesystem) Put(ctx context.Context, key string, body []byte) error {
	path, err := f.path(ctx, key)
	if err == nil {
		err = f.put(path, body)
	}
	if err != nil {
		return fmt.Errorf("cannot put object %s: %w", key, err)
	}
	return nil
}

// Create implements Bucket.
func (f *Filesystem) Create(ctx context.Context, key string, body []byte) error {
	path, err := f.path(ctx, key)
	if err == nil {
		err = f.place(path, body, linkNew)
	}
	if errors.Is(err, fs.ErrExist) {
		err = ErrExists
	}
	if err != nil {
		return fmt.Errorf("cannot create object %s: %w", key, err)
	}
	return nil
}

// linkNew renames a temporary file unless the new name is taken.
func linkNew(temp, path string) error {
	if err := os.Link(temp, path); err != nil {
		return err
	}
	return os.Remove(temp)
}

func (f *Filesystem) put(path string, body []byte) error { return f.place(path, body, renameObject) }

// place writes the body to a temporary file and gives it its name with a function that does so atomically: a rename
// replaces an existing file, a link does not.
func (f *Filesystem) place(path string, body []byte, name func(temp, path string) error) error {
	file, err := f.createTemp(path)
	if err != nil {
		return err
	}
	temp := file.Name()
	_, err = file.Write(body)
	err = cmp.Or(err, file.Close())
	if err == nil {
		err = name(temp, path)
	}
	if err != nil {
		_ = os.Remove(temp)
	}
	return err
}

// create creates the temporary file. The directory exists nearly always, so it is only created when opening the file
// fails: that is cheaper than a check each time, and no cache of existing directories can become stale. A Delete may
// remove the directory again before the file is in it, hence the loop.
func (f *Filesystem) create(temp, dir string) (*os.File, error) {
	const attempts = 100
	for attempt := 1; ; attempt++ {
		file, err := openObject(temp, os.O_WRONLY|os.O_CREATE|os.O_EXCL)
		if !errors.Is(err, fs.ErrNotExist) || attempt == attempts {
			return file, err
		}
		if os.Mkdir(dir, 0o755) == nil {
			continue // Each new stream needs one directory, and MkdirAll would look up its parents first.
		}
		// A part of the path may be removed or created concurrently.
		if err := os.MkdirAll(dir, 0o755); err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
	}
}

// Get implements Bucket.
func (f *Filesystem) Get(ctx context.Context, key string) ([]byte, error) {
	body, err := f.read(ctx, key, 0, -1)
	if err != nil {
		return nil, fmt.Errorf("cannot get object %s: %w", key, err)
	}
	return body, nil
}

// GetRange implements Bucket.
func (f *Filesystem) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	err := CheckRange(offset, length)
	var body []byte
	if err == nil {
		body, err = f.read(ctx, key, offset, length)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot get a part of object %s: %w", key, err)
	}
	return body, nil
}

// read returns length bytes from offset, or all bytes if length is negative.
func (f *Filesystem) read(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	file, size, err := f.open(ctx, key)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	if length < 0 {
		length = size
	}
	body := make([]byte, ClipRange(offset, length, size))
	if _, err := file.ReadAt(body, offset); err != nil && len(body) > 0 {
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF // The file was truncated concurrently.
		}
		return nil, err
	}
	return body, nil
}

// Stat implements Bucket.
func (f *Filesystem) Stat(ctx context.Context, key string) (ObjectInfo, error) {
	path, err := f.path(ctx, key)
	var info fs.FileInfo
	if err == nil {
		info, err = os.Stat(path)
	}
	if err == nil && !info.Mode().IsRegular() {
		err = ErrNotFound
	}
	if err != nil {
		return ObjectInfo{}, fmt.Errorf("cannot stat object %s: %w", key, absent(err))
	}
	return ObjectInfo{Key: key, Size: info.Size(), ModTime: info.ModTime()}, nil
}

// Delete implements Bucket. Directories that it leaves empty are removed as well.
func (f *Filesystem) Delete(ctx context.Context, key string) error {
	path, err := f.path(ctx, key)
	if err == nil {
		err = f.remove(path)
	}
	if err != nil {
		return fmt.Errorf("cannot delete object %s: %w", key, err)
	}
	return nil
}

// remove uses separate system calls for files and for directories, since os.Remove tries both: it would take an empty
// directory for the object, or another object for an empty directory.
func (f *Filesystem) remove(path string) error {
	if err := absent(syscall.Unlink(path)); err != nil && !errors.Is(err, ErrNotFound) {
		if info, statErr := os.Stat(path); statErr == nil && info.IsDir() {
			return nil // A directory is no object.
		}
		return &fs.PathError{Op: "remove", Path: path, Err: err}
	}
	removeAbandoned(path)
	for dir := filepath.Dir(path); dir != f.root; dir = filepath.Dir(dir) {
		if syscall.Rmdir(dir) != nil {
			break // It is not empty, or no longer there.
		}
	}
	return nil
}

// Sync returns when all objects put before are on the disk. It waits for everything else that was written to the same file
// system too.
func (f *Filesystem) Sync(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := syncFilesystem(f.root); err != nil {
		return fmt.Errorf("cannot sync the filesystem store: %w", err)
	}
	return nil
}

// path returns the object's file. The key's check is what keeps it inside the root.
func (f *Filesystem) path(ctx context.Context, key string) (string, error) {
	if err := cmp.Or(ctx.Err(), CheckKey(key)); err != nil {
		return "", err
	}
	local := filepath.FromSlash(key)
	if !filepath.IsLocal(local) {
		return "", fmt.Errorf("%w: %q is not a path below a directory", ErrBadKey, key)
	}
	if strings.HasPrefix(key, tempPrefix) || strings.Contains(key, "/"+tempPrefix) {
		return "", fmt.Errorf("%w: %q has a temporary file's name", ErrBadKey, key)
	}
	return f.root + string(filepath.Separator) + localPath(key), nil
}

// open returns the object's file and size.
func (f *Filesystem) open(ctx context.Context, key string) (*os.File, int64, error) {
	path, err := f.path(ctx, key)
	if err != nil {
		return nil, 0, err
	}
	file, err := openObject(path, os.O_RDONLY)
	if err != nil {
		return nil, 0, absent(err)
	}
	info, err := file.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = ErrNotFound
	}
	if err != nil {
		_ = file.Close()
		return nil, 0, err
	}
	return file, info.Size(), nil
}

// absent converts the file system's errors for a missing file to ErrNotFound. That a part of the path is a file itself
// is one of them: that file is another object.
func absent(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return ErrNotFound
	}
	return err
}

// ignoreAbsent returns err, or nil if it is that of a file which was removed concurrently.
func ignoreAbsent(err error) error {
	if errors.Is(absent(err), ErrNotFound) {
		return nil
	}
	return err
}
