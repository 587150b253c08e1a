package compactor

import (
	"context"
	"errors"
	"slices"

	"logstore/pkg/compactor/marks"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// Marked calls fn with each chunk that has a deletion mark in the bucket. A chunk that a table still references is in
// use: its mark has no effect. damaged are the keys of marks that cannot be read completely, also of those that were
// quarantined: the other chunks that they listed are unknown. isNew is set if the mark was written before the chunk, so
// that it does not tell whether the chunk was ever taken out of the index.
func Marked(ctx context.Context, b objstore.Bucket, fn func(name schema.ChunkName, isNew bool)) (damaged []string, err error) {
	listed, err := marks.List(ctx, b, marks.Replaced, marks.New, marks.Orphan, marks.Expired)
	if err != nil {
		return nil, err
	}
	quarantined, err := marks.ListQuarantined(ctx, b)
	if err != nil {
		return nil, err
	}
	for i, o := range slices.Concat(listed, quarantined) {
		chunks, err := o.Read(ctx)
		switch {
		case errors.Is(err, objstore.ErrNotFound):
			continue // Its chunks are removed.
		case isDamaged(err) || i >= len(listed):
			damaged = append(damaged, o.Key)
		case err != nil:
			return nil, err
		}
		for _, m := range chunks {
			fn(m.Name, o.Kind == marks.New)
		}
	}
	return damaged, nil
}
