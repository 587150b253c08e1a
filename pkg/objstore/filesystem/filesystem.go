package filesystem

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
	"sync"
	"sync/atomic"
	"syscall"

	"logstore/internal/atomicfile"
	"logstore/pkg/objstore"
)

// tempPrefix begins the name of a file that is still being written. No key may have a name that begins so.
const tempPrefix = ".logstore-tmp-"

// Config configures a bucket in a directory.
type Config struct {
	// Directory is the root: the object with the key "a/b" is the file Directory/a/b.
	Directory string
	// Optional opens the bucket even if its directory cannot be created. Writes then fail until it can be.
	Optional bool
}

// Validate checks the configuration.
func (c Config) Validate() error {
	if c.Directory == "" {
		return errors.New("the directory of the filesystem store must be set")
	}
	return nil
}

// Bucket is a bucket in a directory. Each object is a file with its key as path (names.go has the
// exception). Keys cannot lead out of the directory; a symbolic link inside it is followed, so that parts of it may
// lie on other disks. A change survives a crash of the machine as soon as its call returns. With an
// objstore.WriteOption it survives a crash of the process then, and if it is Batched, one of the machine after Sync.
type Bucket struct {
	root  string
	run   uint64 // distinguishes the temporary files of processes that share the directory
	temps atomic.Uint64
	// rootSynced syncs the directories above the root, which New may have created.
	rootSynced sync.Once
	// syncFilesystem is the function of that name. Tests replace it.
	syncFilesystem func(dir string) error

	mu sync.Mutex
	// batch has the files that Sync has to make durable, each with a number that differs for each change.
	batch map[string]uint64
}

// New opens a bucket and creates its directory if that is missing.
func New(cfg Config) (*Bucket, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	root, err := filepath.Abs(cfg.Directory)
	if err == nil {
		err = os.MkdirAll(root, 0o755)
	}
	if err != nil && (root == "" || !cfg.Optional) {
		return nil, fmt.Errorf("cannot open the filesystem store: %w", err)
	}
	return &Bucket{root: root, run: rand.Uint64(), syncFilesystem: syncFilesystem, batch: map[string]uint64{}}, nil
}

// IsDirectory makes objstore.IsDirectory true for the bucket and its decorators.
func (b *Bucket) IsDirectory() bool { return true }

// Name implements objstore.Bucket.
func (b *Bucket) Name() string { return "filesystem " + b.root }

// Put implements objstore.Bucket. The body is written to a temporary file in the object's directory, which is then renamed, so
// that no reader ever sees half an object.
func (b *Bucket) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	path, err := b.path(ctx, key)
	if err == nil {
		err = b.place(path, body, renameObject, len(opts) == 0)
	}
	if err == nil {
		err = b.addToBatch(ctx, path, opts)
	}
	if err != nil {
		return fmt.Errorf("cannot put object %s: %w", key, err)
	}
	return nil
}

// Create implements objstore.Bucket.
func (b *Bucket) Create(ctx context.Context, key string, body []byte) error {
	path, err := b.path(ctx, key)
	if err == nil {
		err = b.place(path, body, linkNew, true)
	}
	if errors.Is(err, fs.ErrExist) {
		err = objstore.ErrExists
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

// place writes the body to a temporary file and gives it its name with a function that does so atomically: a rename
// replaces an existing file, a link does not. A durable file is synced before it gets its name, so that a power failure
// leaves the old object or the new one.
func (b *Bucket) place(path string, body []byte, name func(temp, path string) error, isDurable bool) error {
	file, err := b.createTemp(path)
	if err != nil {
		return err
	}
	temp := file.Name()
	_, err = file.Write(body)
	if err == nil && isDurable {
		err = file.Sync()
	}
	err = cmp.Or(err, file.Close())
	if err == nil {
		err = name(temp, path)
	}
	if err != nil {
		_ = os.Remove(temp)
	} else if isDurable {
		err = b.syncDirectories(path)
	}
	return err
}

// create creates the temporary file. The directory exists nearly always, so it is only created when opening the file
// fails: that is cheaper than a check each time, and no cache of existing directories can become stale. A Delete may
// remove the directory again before the file is in it, hence the loop.
func (b *Bucket) create(temp, dir string) (*os.File, error) {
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

// Get implements objstore.Bucket.
func (b *Bucket) Get(ctx context.Context, key string) ([]byte, error) {
	body, err := b.read(ctx, key, 0, -1)
	if err != nil {
		return nil, fmt.Errorf("cannot get object %s: %w", key, err)
	}
	return body, nil
}

// GetRange implements objstore.Bucket.
func (b *Bucket) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	err := objstore.CheckRange(offset, length)
	var body []byte
	if err == nil {
		body, err = b.read(ctx, key, offset, length)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot get a part of object %s: %w", key, err)
	}
	return body, nil
}

// read returns length bytes from offset, or all bytes if length is negative.
func (b *Bucket) read(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	file, size, err := b.open(ctx, key)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	if length < 0 {
		length = size
	}
	body := make([]byte, objstore.ClipRange(offset, length, size))
	if _, err := file.ReadAt(body, offset); err != nil && len(body) > 0 {
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF // The file was truncated concurrently.
		}
		return nil, err
	}
	return body, nil
}

// Stat implements objstore.Bucket.
func (b *Bucket) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	path, err := b.path(ctx, key)
	var info fs.FileInfo
	if err == nil {
		info, err = os.Stat(path)
	}
	if err == nil && !info.Mode().IsRegular() {
		err = objstore.ErrNotFound
	}
	if err != nil {
		return objstore.ObjectInfo{}, fmt.Errorf("cannot stat object %s: %w", key, absent(err))
	}
	return objstore.ObjectInfo{Key: key, Size: info.Size(), ModTime: info.ModTime()}, nil
}

// Delete implements objstore.Bucket. Directories that it leaves empty are removed as well.
func (b *Bucket) Delete(ctx context.Context, key string, opts ...objstore.WriteOption) error {
	path, err := b.path(ctx, key)
	if err == nil {
		err = b.remove(path)
	}
	if err == nil && len(opts) == 0 {
		err = b.syncDirectories(path)
	} else if err == nil {
		err = b.addToBatch(ctx, path, opts)
	}
	if err != nil {
		return fmt.Errorf("cannot delete object %s: %w", key, err)
	}
	return nil
}

// remove uses separate system calls for files and for directories, since os.Remove tries both: it would take an empty
// directory for the object, or another object for an empty directory.
func (b *Bucket) remove(path string) error {
	if err := absent(syscall.Unlink(path)); err != nil && !errors.Is(err, objstore.ErrNotFound) {
		if info, statErr := os.Stat(path); statErr == nil && info.IsDir() {
			return nil // A directory is no object.
		}
		return &fs.PathError{Op: "remove", Path: path, Err: err}
	}
	removeAbandoned(path)
	for dir := filepath.Dir(path); dir != b.root; dir = filepath.Dir(dir) {
		if syscall.Rmdir(dir) != nil {
			break // It is not empty, or no longer there.
		}
	}
	return nil
}

// syncDirectories makes the names of files durable, or their removal. It syncs all directories up to the root, since
// another writer may have created one of them without a sync. A directory that was removed is synced with its parent.
func (b *Bucket) syncDirectories(paths ...string) error {
	b.rootSynced.Do(func() {
		for dir := b.root; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
			_ = atomicfile.SyncDir(filepath.Dir(dir)) // A directory that cannot be synced was not made by this process.
		}
	})
	isSynced := map[string]bool{}
	for _, path := range paths {
		for len(path) > len(b.root) && !isSynced[filepath.Dir(path)] {
			path = filepath.Dir(path)
			if err := ignoreAbsent(atomicfile.SyncDir(path)); err != nil {
				return err
			}
			isSynced[path] = true
		}
	}
	return nil
}

// path returns the object's file. The key's check is what keeps it inside the root.
func (b *Bucket) path(ctx context.Context, key string) (string, error) {
	if err := cmp.Or(ctx.Err(), objstore.CheckKey(key)); err != nil {
		return "", err
	}
	local := filepath.FromSlash(key)
	if !filepath.IsLocal(local) {
		return "", fmt.Errorf("%w: %q is not a relative path inside the storage directory", objstore.ErrBadKey, key)
	}
	if strings.HasPrefix(key, tempPrefix) || strings.Contains(key, "/"+tempPrefix) {
		return "", fmt.Errorf("%w: %q uses a name that is reserved for temporary files", objstore.ErrBadKey, key)
	}
	return b.root + string(filepath.Separator) + localPath(key), nil
}

// open returns the object's file and size.
func (b *Bucket) open(ctx context.Context, key string) (*os.File, int64, error) {
	path, err := b.path(ctx, key)
	if err != nil {
		return nil, 0, err
	}
	file, err := openObject(path, os.O_RDONLY)
	if err != nil {
		return nil, 0, absent(err)
	}
	info, err := file.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = objstore.ErrNotFound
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
		return objstore.ErrNotFound
	}
	return err
}

// ignoreAbsent returns err, or nil if it is that of a file which was removed concurrently.
func ignoreAbsent(err error) error {
	if errors.Is(absent(err), objstore.ErrNotFound) {
		return nil
	}
	return err
}
