package objstore

import (
	"context"
	"errors"
	"fmt"
)

// ErrReadOnly is wrapped by the errors with which a ReadOnly bucket refuses changes.
var ErrReadOnly = errors.New("this store is read-only")

// ReadOnly returns a bucket that passes no Put, Create or Delete on to b.
func ReadOnly(b Bucket) Bucket { return &readOnly{Bucket: b} }

type readOnly struct{ Bucket }

// Unwrap returns the bucket inside.
func (r *readOnly) Unwrap() Bucket { return r.Bucket }

// Put implements Bucket.
func (*readOnly) Put(_ context.Context, key string, _ []byte, _ ...WriteOption) error {
	return refuseChange(key)
}

// Create implements Bucket.
func (*readOnly) Create(_ context.Context, key string, _ []byte) error { return refuseChange(key) }

// Delete implements Bucket.
func (*readOnly) Delete(_ context.Context, key string, _ ...WriteOption) error {
	return refuseChange(key)
}

func refuseChange(key string) error {
	return fmt.Errorf("cannot change object %s: %w", key, ErrReadOnly)
}
