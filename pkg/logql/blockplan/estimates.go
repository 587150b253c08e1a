package blockplan

import (
	"context"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/pipeline"
)

// These methods say what a query would read, before it runs. They skip blocks as its plans do, but make no steps and
// apply no mask.

// BytesToRead returns the uncompressed size of the blocks of a chunk that the query cannot skip.
func (p *Planner) BytesToRead(stream labels.Labels, index *skipindex.ChunkIndex) (bytes int) {
	in := chunkFacts{stream: stream, predicates: p.predicates(stream)}
	for i := range index.Blocks {
		if p.whySkipped(&in, i, &index.Blocks[i]) == notSkipped {
			bytes += index.Metas[i].Size
		}
	}
	return bytes
}

// ReadsNoLines reports whether a cached skip index shows that the query needs no line of a chunk. It decodes nothing.
func (p *Planner) ReadsNoLines(stream labels.Labels, c logql.LazyChunk) (none bool) {
	if p.needs.Pipeline.MetadataOnly() {
		none = c.Sizes(logql.BlockStats).Exact()
	} else if predicates := p.predicates(stream); len(predicates) > 0 {
		_, none = c.CanSkip(predicates, p.needs.First, p.needs.Last)
	}
	return none
}

// MayMatch reports whether a chunk lacks a skip index, or has a block that neither the query nor its searches skip.
func (p *Planner) MayMatch(
	ctx context.Context, stream labels.Labels, c logql.LazyChunk, searches *pipeline.BlockFilter,
) (bool, error) {
	if _, ok := p.lacksIDs(ctx, stream, c, p.filters|searches.Parts()); ok {
		return false, nil
	}
	index, err := c.BlockIndex(ctx, p.needs.Pins, p.filters|searches.Parts())
	if index == nil || err != nil {
		return true, err
	}

	slot := cpupool.NewSlot(ctx)
	defer slot.Release()
	in := chunkFacts{stream: stream, predicates: p.predicates(stream)}
	blocks := index.Blocks()
	for i := range blocks {
		if b := &blocks[i]; p.whySkipped(&in, i, b) == notSkipped && searches.MayMatch(slot, stream, b) {
			return true, nil
		}
	}
	return false, slot.Err()
}
