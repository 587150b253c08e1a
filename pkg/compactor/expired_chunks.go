package compactor

import (
	"context"
	"errors"
	"slices"

	"logstore/pkg/compactor/marks"
	"logstore/pkg/objstore"
)

// listExpired returns the objects of marks in all buckets that have expired chunks.
func (c *Compactor) listExpired(ctx context.Context) ([]marks.Object, error) {
	var all []marks.Object
	for _, b := range c.buckets() {
		objects, err := c.arrivals.list(ctx, b, c.now())
		if err != nil {
			return nil, err
		}
		all = append(all, objects...)
	}
	return slices.DeleteFunc(all, func(o marks.Object) bool { return !o.HasRecord() }), nil
}

// readExpired returns the expired chunks of an object with their labels. If the expiry record is lost or damaged, the
// labels come from the chunks, and the chunks that are lost or damaged themselves are left out.
func (c *Compactor) readExpired(ctx context.Context, o marks.Object) ([]marks.ExpiredChunk, error) {
	chunks, err := o.ReadRecord(ctx)
	if isDamaged(err) {
		if err := c.quarantine(ctx, o.Bucket, o.RecordKey(), err); err != nil {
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
		opened, err := c.deps.Chunks.OpenChunk(ctx, m.Name)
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
