package skipstore

import (
	"context"
	"errors"
	"fmt"

	"logstore/internal/cpupool"
	"logstore/internal/mapped"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// Rebuild returns the encoded skip index of a chunk object for WriteRebuilt. It takes a turn in the CPU pool of the
// context for each block.
func (s *Store) Rebuild(ctx context.Context, ref model.ChunkRef, object []byte) ([]byte, error) {
	if !s.Enabled() {
		return nil, errors.New("skip indexes are disabled on this member")
	}
	slot := cpupool.NewSlot(ctx)
	defer slot.Release()
	// Once the context has ended, the remaining blocks pass for known, and the result is dropped.
	takeTurn := func(*chunk.Block) (_ skipindex.Block, ended bool) { return skipindex.Block{}, slot.Acquire() != nil }
	o, err := s.cfg.Describe(object, ref, takeTurn)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		return nil, fmt.Errorf("cannot build the skip index of chunk %s: %w", schema.ContentKey(ref), err)
	}

	// A whole bucket would evict what queries need. So the cache only replaces its records, also negative ones.
	var pins mapped.Pins
	defer pins.Release()
	if _, cached := s.cache.find(&pins, &ref); cached {
		s.put(ref, o)
	}
	return o.Append(nil), nil
}

// WriteRebuilt writes skip indexes as bundles, past the write buffer and the shared cache.
func (s *Store) WriteRebuilt(ctx context.Context, encoded map[model.ChunkRef][]byte) error {
	groups := map[bundleGroup]map[model.ChunkRef][]byte{}
	for ref, data := range encoded {
		g := s.groupOf(ref)
		if groups[g] == nil {
			groups[g] = map[model.ChunkRef][]byte{}
		}
		groups[g][ref] = data
	}

	put := func(ctx context.Context, to objstore.Bucket, key string, data []byte) error {
		return to.Put(ctx, key, data)
	}
	for g, objects := range groups {
		if err := s.writeGroupBy(ctx, g, objects, put); err != nil {
			return err
		}
	}
	return nil
}
