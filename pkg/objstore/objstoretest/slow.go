package objstoretest

import (
	"context"
	"sync/atomic"
	"time"

	"logstore/pkg/objstore"
)

// roundTrip is the duration of each read of a Slow bucket.
const roundTrip = 30 * time.Millisecond

// Slow is a bucket whose reads take one round trip each. It is for tests in a bubble of testing/synctest, where nothing
// else takes time.
type Slow struct {
	objstore.Bucket
	// Bytes counts the bytes of objects that were read.
	Bytes atomic.Int64
}

// RoundTrips returns how many reads of Slow buckets some work has waited for, one after the other.
func RoundTrips(work func()) int {
	began := time.Now()
	work()
	return int(time.Since(began) / roundTrip)
}

// Get implements objstore.Bucket.
func (s *Slow) Get(ctx context.Context, key string) ([]byte, error) {
	time.Sleep(roundTrip)
	data, err := s.Bucket.Get(ctx, key)
	s.Bytes.Add(int64(len(data)))
	return data, err
}

// GetRange implements objstore.Bucket.
func (s *Slow) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	time.Sleep(roundTrip)
	data, err := s.Bucket.GetRange(ctx, key, offset, length)
	s.Bytes.Add(int64(len(data)))
	return data, err
}

// List implements objstore.Bucket.
func (s *Slow) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	time.Sleep(roundTrip)
	return s.Bucket.List(ctx, prefix, fn, opts...)
}

// ListDirs implements objstore.Bucket.
func (s *Slow) ListDirs(ctx context.Context, prefix string, fn func(string) error) error {
	time.Sleep(roundTrip)
	return s.Bucket.ListDirs(ctx, prefix, fn)
}
