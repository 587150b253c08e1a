package objstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"
)

var (
	// ErrNotFound is returned when the bucket has no object under the key.
	ErrNotFound = errors.New("object not found")
	// ErrExists is returned by Create when the key is taken.
	ErrExists = errors.New("object already exists")
)

// ObjectInfo describes one listed object.
type ObjectInfo struct {
	Key     string
	Size    int64
	ModTime time.Time
	// Occupied is set by the listing of a directory: the bytes of the blocks that the removal of the object frees. The
	// last object of a subdirectory also has the blocks of that subdirectory.
	Occupied int64
}

// Bucket is a flat store of immutable objects. Keys are UTF-8 without a leading slash; a slash only separates names.
// Implementations are safe for concurrent use. Reads see a write once Put has returned (read your writes); a listing
// may lag behind. A change survives a power failure once its call has returned, unless the call has a WriteOption.
type Bucket interface {
	// Put stores body under key, whole or not at all, replacing what was there. It keeps no reference to body.
	Put(ctx context.Context, key string, body []byte, opts ...WriteOption) error
	// Create is Put for a key that is free, or returns ErrExists: of several concurrent calls, one succeeds. After a
	// network failure an attempt may have succeeded unnoticed, so that a retry finds the key taken: the body should
	// identify its writer. Some stores have no conditional puts, and refuse the call or replace the object: a caller
	// that relies on them asks HasConditionalPut.
	Create(ctx context.Context, key string, body []byte) error
	// Get returns the object's bytes, which belong to the caller, or ErrNotFound. A body shorter than the store
	// announced is an error, never a short slice.
	Get(ctx context.Context, key string) ([]byte, error)
	// GetRange returns length bytes from offset; fewer only if the object ends before.
	GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error)
	// Stat describes the object, or returns ErrNotFound.
	Stat(ctx context.Context, key string) (ObjectInfo, error)
	// Delete removes the object; an absent one is no error.
	Delete(ctx context.Context, key string, opts ...WriteOption) error
	// List calls fn for each object whose key begins with prefix. The objects of one directory come in ascending
	// order. The order across directories depends on the server. An error of fn ends the listing and is returned.
	List(ctx context.Context, prefix string, fn func(ObjectInfo) error, opts ...ListOption) error
	// ListDirs calls fn for each distinct beginning of a key up to the next slash behind prefix, in any order. Both
	// prefix and that slash are part of dir: with an object "index/day_1/f.gz", ListDirs of "index/" gives
	// "index/day_1/".
	ListDirs(ctx context.Context, prefix string, fn func(dir string) error) error
	// Name describes the bucket, for logs and errors. It holds no secret.
	Name() string
}

// WriteOption is a reason why a Put or a Delete need not wait for the disk of a directory. A power failure may undo
// such a change, or leave the object empty.
type WriteOption int

const (
	// Derived is for an object that can be made again, and whose readers do without it if it is damaged.
	Derived WriteOption = iota
	// Batched is for one of many changes, after which the caller calls Sync before it relies on any.
	Batched
)

// unwrapper is implemented by decorators of one bucket, so that Sync and Close find the bucket inside.
type unwrapper interface{ Unwrap() Bucket }

// unwrappers is implemented by decorators of several buckets.
type unwrappers interface{ UnwrapAll() []Bucket }

// Sync returns when all earlier changes of the bucket are on stable storage, also those with a WriteOption. It waits
// for the whole file system of a directory, and does nothing for other buckets.
func Sync(ctx context.Context, b Bucket) error {
	return EachInner(b, func(inner Bucket) error {
		if s, ok := inner.(interface{ Sync(context.Context) error }); ok {
			return s.Sync(ctx)
		}
		return nil
	})
}

// Close closes the bucket's idle connections. A bucket that is used again afterwards opens new ones.
func Close(b Bucket) error {
	return EachInner(b, func(inner Bucket) error {
		if c, ok := inner.(io.Closer); ok {
			return c.Close()
		}
		return nil
	})
}

// IsDirectory reports whether the objects of a bucket are files.
func IsDirectory(b Bucket) (is bool) {
	_ = EachInner(b, func(inner Bucket) error {
		d, ok := inner.(interface{ IsDirectory() bool })
		is = ok && d.IsDirectory()
		return nil
	})
	return is
}

// EachInner calls fn for each undecorated bucket in b and joins the errors.
func EachInner(b Bucket, fn func(Bucket) error) error {
	switch d := b.(type) {
	case unwrapper:
		return EachInner(d.Unwrap(), fn)
	case unwrappers:
		var errs []error
		for _, inner := range d.UnwrapAll() {
			errs = append(errs, EachInner(inner, fn))
		}
		return errors.Join(errs...)
	}
	return fn(b)
}

// CheckRange returns an error if offset or length is negative.
func CheckRange(offset, length int64) error {
	if offset < 0 || length < 0 {
		return fmt.Errorf("cannot read %d bytes at offset %d: length and offset must not be negative", length, offset)
	}
	return nil
}

// ClipRange returns how many of length bytes from offset an object of size bytes has.
func ClipRange(offset, length, size int64) int64 {
	if offset >= size {
		return 0
	}
	return min(length, size-offset)
}
