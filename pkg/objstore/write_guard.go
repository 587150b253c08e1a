package objstore

import (
	"context"
	"fmt"
)

type writeGuardKey struct{}

// WithWriteGuard returns a context with which a Guarded bucket is changed only while check returns nil. The check
// precedes the request, so a request that is slow may still take effect after the check has begun to fail.
func WithWriteGuard(ctx context.Context, check func() error) context.Context {
	return context.WithValue(ctx, writeGuardKey{}, check)
}

type readOnlyKey struct{}

// WithReadOnly returns a context with which some Guarded buckets refuse all changes, each with its own error.
func WithReadOnly(ctx context.Context, reasons map[Bucket]error) context.Context {
	return context.WithValue(ctx, readOnlyKey{}, reasons)
}

// IsReadOnly reports whether WithReadOnly has made a bucket read-only for a context.
func IsReadOnly(ctx context.Context, b Bucket) bool {
	reasons, _ := ctx.Value(readOnlyKey{}).(map[Bucket]error)
	return reasons[b] != nil
}

// readOnlyError is an ErrReadOnly with the text of its reason.
type readOnlyError struct{ error }

// Unwrap returns ErrReadOnly and the reason.
func (e readOnlyError) Unwrap() []error { return []error{ErrReadOnly, e.error} }

// Guarded returns a bucket whose Put, Create and Delete comply with WithWriteGuard and WithReadOnly.
func Guarded(b Bucket) Bucket { return &guarded{Bucket: b} }

type guarded struct{ Bucket }

// Unwrap returns the bucket inside.
func (g *guarded) Unwrap() Bucket { return g.Bucket }

// Put implements Bucket.
func (g *guarded) Put(ctx context.Context, key string, body []byte, opts ...WriteOption) error {
	if err := g.checkWrite(ctx, key); err != nil {
		return err
	}
	return g.Bucket.Put(ctx, key, body, opts...)
}

// Create implements Bucket.
func (g *guarded) Create(ctx context.Context, key string, body []byte) error {
	if err := g.checkWrite(ctx, key); err != nil {
		return err
	}
	return g.Bucket.Create(ctx, key, body)
}

// Delete implements Bucket.
func (g *guarded) Delete(ctx context.Context, key string, opts ...WriteOption) error {
	if err := g.checkWrite(ctx, key); err != nil {
		return err
	}
	return g.Bucket.Delete(ctx, key, opts...)
}

func (g *guarded) checkWrite(ctx context.Context, key string) error {
	reasons, _ := ctx.Value(readOnlyKey{}).(map[Bucket]error)
	if err := reasons[g]; err != nil {
		return fmt.Errorf("cannot change object %s: %w", key, readOnlyError{err})
	}
	check, ok := ctx.Value(writeGuardKey{}).(func() error)
	if !ok {
		return nil
	}
	if err := check(); err != nil {
		return fmt.Errorf("cannot change object %s: %w", key, err)
	}
	return nil
}
