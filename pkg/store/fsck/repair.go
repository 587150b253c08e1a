package fsck

import (
	"context"
	"errors"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// errBad ends a scan at the first missing chunk.
var errBad = errors.New("the index file references a missing chunk")

// NeedsRebuild reports whether an index file is damaged, or references a chunk that is not in the bucket. there has the
// content keys of the listed chunks.
func (b *Bucket) NeedsRebuild(ctx context.Context, t *Table, f *File, there map[string]bool) (bool, error) {
	err := b.Scan(ctx, t, f, Visitor{Chunk: func(n Referenced) error {
		if there[schema.ContentKey(n.ChunkRef)] {
			return nil
		}
		// It may have been written after the listing.
		ok, err := b.has(ctx, n.ChunkName)
		if err == nil && !ok {
			err = errBad
		}
		return err
	}})
	switch {
	case errors.Is(err, objstore.ErrNotFound):
		return false, nil // The compactor has removed it.
	case errors.Is(err, errBad), errors.Is(err, ErrDamaged):
		return true, nil
	}
	return false, err
}
