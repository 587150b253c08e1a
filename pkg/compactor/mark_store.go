package compactor

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"logstore/pkg/compactor/marks"
	"logstore/pkg/objstore"
)

// markStore lists the deletion marks and reads their expiry records, for the undo, the delete requests and the sweep.
// All three share its listings, by which it recognizes the marks of a restored backup (restore.go).
type markStore struct {
	buckets indexBuckets
	chunks  Chunks
	logger  *slog.Logger
	now     func() time.Time

	arrivals markArrivals
}

// list returns all objects of marks in a bucket.
func (s *markStore) list(ctx context.Context, b objstore.Bucket) ([]marks.Object, error) {
	return s.arrivals.list(ctx, b, s.now())
}

// listExpired returns the objects of marks in all buckets that have expired chunks.
func (s *markStore) listExpired(ctx context.Context) ([]marks.Object, error) {
	var all []marks.Object
	for _, b := range s.buckets.all() {
		objects, err := s.list(ctx, b)
		if err != nil {
			return nil, err
		}
		all = append(all, objects...)
	}
	return slices.DeleteFunc(all, func(o marks.Object) bool { return !o.HasRecord() }), nil
}

// readExpired returns the expired chunks of an object with their labels. If the expiry record is lost or damaged, the
// labels come from the chunks, and the chunks that are lost or damaged themselves are left out.
func (s *markStore) readExpired(ctx context.Context, o marks.Object) ([]marks.ExpiredChunk, error) {
	chunks, err := o.ReadRecord(ctx)
	if isDamaged(err) {
		if err := quarantine(ctx, s.logger, o.Bucket, o.RecordKey(), err); err != nil {
			return nil, err
		}
	} else if !errors.Is(err, objstore.ErrNotFound) {
		return chunks, err
	}

	marked, err := o.Read(ctx)
	if err != nil && !isDamaged(err) {
		return nil, err
	}
	for _, m := range marked {
		opened, err := s.chunks.OpenChunk(ctx, m.Name)
		if isLost(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		m.Name.KB, m.Name.Entries = opened.IndexSize()
		m.Name.Sized = true
		chunks = append(chunks, marks.ExpiredChunk{Mark: m, Labels: opened.Labels.Copy()})
	}
	return chunks, nil
}
