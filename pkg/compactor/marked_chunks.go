package compactor

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// Marked calls fn with each chunk that has a deletion mark in the bucket. A chunk that a table still references is in
// use: its mark has no effect. damaged are the keys of marks that cannot be read completely, also of those that were
// quarantined: the other chunks that they listed are unknown. isNew is set if the mark was written before the chunk, so
// that it does not tell whether the chunk was ever taken out of the index.
func Marked(ctx context.Context, b objstore.Bucket, fn func(name schema.ChunkName, isNew bool)) (damaged []string, err error) {
	var keys []string
	for _, prefix := range []string{marksPrefix, quarantinedMarksPrefix} {
		err := b.List(ctx, prefix, func(o objstore.ObjectInfo) error {
			if _, ok := marksDue(marksPrefix + strings.TrimPrefix(o.Key, prefix)); ok {
				keys = append(keys, o.Key)
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("cannot list the compactor's marks: %w", err)
		}
	}
	for _, key := range keys {
		marks, err := readMarks(ctx, b, key)
		switch {
		case errors.Is(err, objstore.ErrNotFound):
			continue // Its chunks are removed.
		case isDamaged(err) || strings.HasPrefix(key, quarantinedMarksPrefix):
			damaged = append(damaged, key)
		case err != nil:
			return nil, fmt.Errorf("cannot read the compactor's marks: %w", err)
		}
		isNew := newMarksKey.MatchString(key)
		for _, m := range marks {
			fn(m.name, isNew)
		}
	}
	return damaged, nil
}

// quarantinedMarksPrefix is the prefix of quarantined marks.
const quarantinedMarksPrefix = objstore.QuarantinePrefix + "marks/"
