package store

import (
	"context"
	"errors"
	"time"

	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// A query waits for a bucket that throttles or fails now and then until its deadline, since an answer without what the
// bucket holds would be wrong. An unresponsive bucket fails no query of recent lines: most of these are in memory. What
// is only in the bucket is left out then, with a warning. Older lines are only in the bucket, and their queries fail.

// recent is the maximum age of chunks that a query continues without.
const recent = 24 * time.Hour

// errUnavailable is returned by fetch for chunks that a query continues without.
var errUnavailable = errors.New("the object store does not answer")

// required returns the context for reads of the bucket that a query cannot continue without.
func required(ctx context.Context) context.Context {
	return objstore.RetryUntilDone(objstore.WithUnavailableTimeout(ctx, objstore.UnavailableTimeout))
}

// fetch runs do, which reads the object of a chunk.
func (s *Store) fetch(ctx context.Context, ref model.ChunkRef, do func(ctx context.Context) error) error {
	release, err := s.downloads.acquire(ctx)
	if err != nil {
		return err
	}
	defer release()

	if _, last := ref.Bounds(); s.deps.WithoutLost && time.Since(time.Unix(0, last)) < recent {
		err := do(objstore.RetryUntilDone(objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout)))
		if !errors.Is(err, objstore.ErrUnavailable) {
			return err
		}
		if logql.MemoryAnswers(ctx) {
			return errUnavailable
		}
	}
	return do(required(ctx))
}

// WhileAnswering returns a context that ends once the bucket of new chunks has been unresponsive for a while. done must
// be called.
func (s *Store) WhileAnswering(ctx context.Context) (_ context.Context, done func()) {
	current := s.stores[s.deps.Periods.At(time.Now().UnixMilli())] // The last period may not have begun.
	return objstore.WhileAnswering(ctx, current.Bucket, objstore.UnavailableTimeout)
}
