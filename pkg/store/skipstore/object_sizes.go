package skipstore

import (
	"context"
	"slices"

	"logstore/internal/mapped"
	"logstore/pkg/model"
)

// sizesCacheBytes bounds the cache of one call of ObjectSizes. It has room for several coalesced reads.
const sizesCacheBytes = 16 << 20

// ObjectSizes returns the sizes of chunk objects as bundles record them. It omits chunks that no readable bundle has.
//
// It bypasses the caches of queries. Its caller, the compactor, is about to replace the bundles and to build the
// missing skip indexes, so whatever it cached would be outdated at once.
func (s *Store) ObjectSizes(ctx context.Context, refs []model.ChunkRef) (map[model.ChunkRef]int, error) {
	cfg := s.cfg
	cfg.Directory, cfg.CacheBytes = "", min(cfg.CacheBytes, sizesCacheBytes)
	private, err := New(Deps{Bucket: s.bucket, Table: s.table, Config: cfg})
	if err != nil {
		return nil, err
	}
	ctx, stopReadahead := context.WithCancel(ctx)
	defer stopReadahead()

	refs = sortRefs(slices.Clone(refs))
	batch := NewQueryBatch(slices.Values(refs))
	sizes := make(map[model.ChunkRef]int, len(refs))
	for _, ref := range refs {
		var pins mapped.Pins
		index, err := private.Read(ctx, &pins, ref, 0, batch)
		if index != nil {
			sizes[ref] = index.Size
		}
		pins.Release()
		if err != nil {
			return nil, err
		}
	}
	return sizes, nil
}
