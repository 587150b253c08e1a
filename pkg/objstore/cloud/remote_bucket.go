package cloud

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"logstore/pkg/objstore"
)

// remoteClient sends the requests for objects of one store. Its errors say what went wrong, and remoteBucket adds the
// key. Keys and ranges were checked before.
type remoteClient interface {
	Name() string
	Close() error
	// ClockSkew returns how far the local clock is ahead of the store's; ok is false if that is unknown.
	ClockSkew() (time.Duration, bool)
	// check returns an error for a key that the store cannot have.
	check(key string) error
	// putObject stores body. With create set it returns ErrExists if the key is taken.
	putObject(ctx context.Context, key string, body []byte, create bool) error
	// getObject returns an object, or the part that a header Range names.
	getObject(ctx context.Context, key, part string) (*objectBody, error)
	statObject(ctx context.Context, key string) (objstore.ObjectInfo, error)
	deleteObject(ctx context.Context, key string) error
	ListPage(ctx context.Context, l objstore.PageRequest) (objstore.Page, error)
}

// connection is what the clients of all stores have in common.
type connection struct {
	name string
	*clockWatch
	stallTimeout time.Duration
}

// Name implements remoteClient.
func (c *connection) Name() string { return c.name }

// Close closes the idle connections.
func (c *connection) Close() error {
	c.CloseIdleConnections()
	return nil
}

// remoteBucket is a bucket behind a network, without any decoration.
type remoteBucket struct{ remoteClient }

// onObject runs a request for an object unless its key is bad. The error says what could not be done with it.
func (b remoteBucket) onObject(ctx context.Context, what, key string, do func() error) error {
	err := b.check(key)
	if err == nil {
		err = do()
	}
	if errors.Is(err, errForeign404) {
		err = b.confirmAbsent(ctx, key)
	}
	if err != nil {
		return fmt.Errorf("cannot %s object %s: %w", what, key, err)
	}
	return nil
}

// Put implements Bucket.
func (b remoteBucket) Put(ctx context.Context, key string, body []byte, _ ...objstore.WriteOption) error {
	return b.onObject(ctx, "put", key, func() error { return b.putObject(ctx, key, body, false) })
}

// Create implements Bucket. A server that does not support conditional requests may replace an object.
func (b remoteBucket) Create(ctx context.Context, key string, body []byte) error {
	return b.onObject(ctx, "create", key, func() error { return b.putObject(ctx, key, body, true) })
}

// Get implements Bucket.
func (b remoteBucket) Get(ctx context.Context, key string) (body []byte, err error) {
	err = b.onObject(ctx, "get", key, func() error {
		o, err := b.getObject(ctx, key, "")
		if err == nil {
			body, err = o.whole()
		}
		return err
	})
	return body, err
}

// GetRange implements Bucket.
func (b remoteBucket) GetRange(ctx context.Context, key string, offset, length int64) (body []byte, err error) {
	err = b.onObject(ctx, "get a part of", key, func() (err error) {
		if err := objstore.CheckRange(offset, length); err != nil {
			return err
		}
		if length == 0 || offset > maxObject {
			// HTTP has no empty ranges. Only whether the object exists is checked.
			_, err = b.statObject(ctx, key)
		} else {
			var o *objectBody
			if o, err = b.getObject(ctx, key, rangeOf(offset, length)); err == nil {
				body, err = o.cut(offset, length)
			}
			if e, ok := errors.AsType[*objstore.RequestError](err); ok && e.Status == http.StatusRequestedRangeNotSatisfiable {
				err = nil // The object ends before offset.
			}
		}
		if err == nil && body == nil {
			body = []byte{}
		}
		return err
	})
	return body, err
}

// Stat implements Bucket.
func (b remoteBucket) Stat(ctx context.Context, key string) (info objstore.ObjectInfo, err error) {
	err = b.onObject(ctx, "stat", key, func() (err error) {
		info, err = b.statObject(ctx, key)
		return err
	})
	return info, err
}

// Delete implements Bucket.
func (b remoteBucket) Delete(ctx context.Context, key string, _ ...objstore.WriteOption) error {
	err := b.onObject(ctx, "delete", key, func() error { return b.deleteObject(ctx, key) })
	if errors.Is(err, objstore.ErrNotFound) {
		return nil
	}
	return err
}

// List implements Bucket.
func (b remoteBucket) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	return objstore.ListByPages(ctx, b, prefix, fn, opts...)
}

// ListDirs implements Bucket.
func (b remoteBucket) ListDirs(ctx context.Context, prefix string, fn func(dir string) error) error {
	return objstore.ListDirsByPages(ctx, b, prefix, fn)
}
