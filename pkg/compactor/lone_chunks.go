package compactor

import (
	"context"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
)

// A lone chunk is the only one of its stream and day, as each run of a cron job leaves it. There is nothing to merge
// it with, so it has work only if it is large enough to be compressed again. A tsdb index tells the size. Otherwise the
// bundles of skip indexes tell the sizes of many chunks at once. A chunk of unknown size goes into a MergeTask, which
// asks the bucket.

// minSizeLookup is the number of a tenant's lone chunks below which a request for each costs less than listing and
// reading the bundles.
const minSizeLookup = 16

type loneChunk struct {
	id   streamID
	name schema.ChunkName
}

// addLone queues a lone chunk if it may have work, or holds it until its size is looked up.
func (r *rewriter) addLone(ctx context.Context, c loneChunk) error {
	knownSmall := c.name.Sized && c.name.KB < 2*minRecompressed/1024 // KB is the size before compression.
	if knownSmall || !r.deps.cfg.recompresses() {
		return nil
	}
	if c.name.Sized {
		return r.merges.add(r.p, c.id, []schema.ChunkName{c.name})
	}
	nextTenant := len(r.lone) > 0 && r.lone[0].id.tenant != c.id.tenant
	if nextTenant || len(r.lone) >= maxWaiting {
		if err := r.queueLone(ctx); err != nil {
			return err
		}
	}
	r.lone = append(r.lone, c)
	return nil
}

// queueLone queues the held chunks, except those that the bundles show to be small.
func (r *rewriter) queueLone(ctx context.Context) (err error) {
	lone := r.lone
	r.lone = r.lone[:0]
	var sizes map[model.ChunkRef]int
	if len(lone) >= minSizeLookup {
		refs := make([]model.ChunkRef, len(lone))
		for i := range lone {
			refs[i] = lone[i].name.ChunkRef
		}
		if sizes, err = r.deps.chunks.ObjectSizes(ctx, refs); err != nil {
			return err
		}
	}
	for i := range lone {
		c := &lone[i]
		if size, known := sizes[c.name.ChunkRef]; known && size < minRecompressed {
			continue
		}
		if err := r.merges.add(r.p, c.id, []schema.ChunkName{c.name}); err != nil {
			return err
		}
	}
	return nil
}
