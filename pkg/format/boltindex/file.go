package boltindex

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"

	"logstore/pkg/format/schema"
)

// SharedBucket is the bbolt bucket with the rows of all tenants.
const SharedBucket = "index"

// ErrCorrupt is wrapped by every error about an invalid or damaged table file.
var ErrCorrupt = errors.New("corrupt index file")

// lockTimeout bounds the wait for a file that another process holds open.
const lockTimeout = 5 * time.Second

// File is an open table file.
type File struct {
	path string
	db   *bolt.DB
	// views is held for reading by each view, and for writing by Close.
	views sync.RWMutex

	// mu is held while a transaction begins or ends. If the file was cut or overwritten, bbolt panics at the beginning
	// and keeps its locks. Then stuck is set, and bbolt is not called any more.
	mu    sync.Mutex
	stuck bool
}

// Open opens an existing file for reading. The file is checked before it is mapped. It keeps no file descriptor, so a
// process can have more files open than its limit of descriptors allows.
func Open(path string) (f *File, err error) {
	if err := Check(path); err != nil {
		return nil, err
	}
	defer Guard(path, &err)()
	var file *os.File
	open := func(name string, flag int, mode os.FileMode) (_ *os.File, err error) {
		file, err = os.OpenFile(name, flag, mode)
		return file, err
	}
	options := &bolt.Options{ReadOnly: true, Timeout: lockTimeout, NoStatistics: true, OpenFile: open}
	db, err := bolt.Open(path, 0o666, options)
	if err != nil {
		return nil, fmt.Errorf("cannot open index file %s: %w", path, err)
	}
	_ = file.Close() // A read-only database reads through its mapping alone.
	return &File{path: path, db: db}, nil
}

// Guard converts panics and memory faults to an error, until the returned function is called.
func Guard(path string, err *error) func() {
	before := debug.SetPanicOnFault(true)
	return func() {
		debug.SetPanicOnFault(before)
		if p := recover(); p != nil {
			*err = fmt.Errorf("cannot read index file %s: %w: %v", path, ErrCorrupt, p)
		}
	}
}

// Path returns the path of the file.
func (f *File) Path() string { return f.path }

// Size returns the size of the file in bytes.
func (f *File) Size() (size int64, err error) {
	err = f.view(func(tx *bolt.Tx) error {
		size = tx.Size()
		return nil
	})
	return size, err
}

// Close waits for running views and closes the file.
func (f *File) Close() error {
	f.views.Lock()
	defer f.views.Unlock()
	if f.stuck {
		return nil // The mapping stays until the process ends.
	}
	if err := f.db.Close(); err != nil && !errors.Is(err, os.ErrClosed) {
		return fmt.Errorf("cannot close index file %s: %w", f.path, err)
	}
	return nil
}

func compareRows(a, b schema.Row) int { return bytes.Compare(a.Key, b.Key) }

// View calls fn with a cursor over the rows of a tenant's bucket, or of SharedBucket if the tenant has none. It does
// not call fn if the file has neither.
func (f *File) View(tenant string, fn func(*Cursor) error) error {
	return f.view(func(tx *bolt.Tx) error {
		b := tx.Bucket([]byte(tenant))
		if b == nil {
			b = tx.Bucket([]byte(SharedBucket))
		}
		if b == nil {
			return nil
		}
		return fn(&Cursor{c: b.Cursor()})
	})
}

// ViewBuckets calls fn with a cursor over each bucket of the file, ascending by name.
func (f *File) ViewBuckets(fn func(bucket string, c *Cursor) error) error {
	return f.view(func(tx *bolt.Tx) error {
		return tx.ForEach(func(name []byte, b *bolt.Bucket) error {
			if b == nil {
				return fmt.Errorf("%w: %s contains a top-level key that is not a BoltDB bucket", ErrCorrupt, f.path)
			}
			return fn(string(name), &Cursor{c: b.Cursor()})
		})
	})
}

// Buckets returns the names of the file's buckets, ascending.
func (f *File) Buckets() ([]string, error) {
	var names []string
	err := f.ViewBuckets(func(bucket string, _ *Cursor) error {
		names = append(names, bucket)
		return nil
	})
	return names, err
}

func (f *File) view(fn func(tx *bolt.Tx) error) (err error) {
	defer Guard(f.path, &err)()
	f.views.RLock()
	defer f.views.RUnlock()
	tx, err := f.begin()
	if err != nil {
		return err
	}
	defer f.end(tx)
	return fn(tx)
}

func (f *File) begin() (*bolt.Tx, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.stuck {
		return nil, fmt.Errorf("cannot read index file %s: %w: it was changed while it was open", f.path, ErrCorrupt)
	}
	f.stuck = true
	tx, err := f.db.Begin(false)
	f.stuck = false
	return tx, err
}

func (f *File) end(tx *bolt.Tx) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.stuck {
		_ = tx.Rollback() // It fails only for a transaction that has ended.
	}
}

// Cursor is a position in the rows of a bucket. The slices that it returns are valid until the View ends.
type Cursor struct{ c *bolt.Cursor }

// First moves to the first row. A nil key means that there is none.
func (c *Cursor) First() (key, value []byte) { return c.c.First() }

// Seek moves to the first row whose key is not less than seek.
func (c *Cursor) Seek(seek []byte) (key, value []byte) { return c.c.Seek(seek) }

// Next moves to the next row.
func (c *Cursor) Next() (key, value []byte) { return c.c.Next() }

// Scan calls fn with each row whose key begins with prefix.
func (c *Cursor) Scan(prefix []byte, fn func(key, value []byte) error) error {
	for k, v := c.Seek(prefix); k != nil && bytes.HasPrefix(k, prefix); k, v = c.Next() {
		if err := fn(k, v); err != nil {
			return err
		}
	}
	return nil
}
