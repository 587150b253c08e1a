package querier

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/model"
	"logstore/pkg/model/warn"
)

// StreamSize has the bytes of a stream's lines and structured metadata.
type StreamSize struct {
	Labels labels.Labels
	Bytes  int64
}

// EstimateStreams returns the volume of each stream in an interval, and reads no chunk from the bucket for it. Where
// Volume would read a stored block, the block's size is spread evenly over its time. That size includes lines that a
// pending delete request hides. Lines in memory are counted exactly.
func (q *Querier) EstimateStreams(ctx context.Context, interval model.Interval) ([]StreamSize, error) {
	ids, err := q.tenantIDs(ctx)
	if err != nil {
		return nil, err
	}
	lim := q.strictest(ids)
	if !lim.VolumeEnabled {
		return nil, LimitError("volumes are disabled (limits_config.volume_enabled)")
	}
	if err := checkLength(interval, 0, lim, q.now()); err != nil {
		return nil, err
	}
	sizes, _, err := askWarned(ctx, interval, func(ctx context.Context, span model.Interval) ([]StreamSize, error) {
		return q.estimateStreams(ctx, span)
	})
	return sizes, err
}

func (q *Querier) estimateStreams(ctx context.Context, interval model.Interval) ([]StreamSize, error) {
	e, err := count(ctx, q, "volume", VolumeRequest{Interval: interval, estimated: true}, (*request).estimateSizes)
	if err != nil {
		return nil, err
	}
	if unknown := q.addPeerSizes(ctx, interval, e.unsized, e.sizes); unknown > 0 {
		Warn(ctx, warn.LinesMissing, "the volumes exclude chunks that have no skip index (%d)", unknown)
	}
	return e.sizes, nil
}

// sizeEstimate has the sizes of streams, and the chunks that these leave out.
type sizeEstimate struct {
	sizes   []StreamSize
	unsized []unsizedChunk
}

func (r *request) estimateSizes(v VolumeRequest) (e sizeEstimate, err error) {
	const streamBytes, chunkBytes = 64, 128
	err = r.countStreams(r.ctx, v, nil, func(s *logql.Stream, t *volumeScan) error {
		if t.empty() && len(t.unsized) == 0 {
			return nil
		}
		id := r.ids[0]
		if len(r.ids) > 1 {
			id = s.Labels.Get(model.TenantLabel)
		}
		for _, c := range t.unsized {
			e.unsized = append(e.unsized, unsizedChunk{key: id + "/" + c.Key(), last: c.Last, stream: len(e.sizes)})
		}
		e.sizes = append(e.sizes, StreamSize{Labels: s.Labels.Copy(), Bytes: t.bytes[0]})
		return t.limits.Memory.Take(int64(s.Labels.ByteSize()) + streamBytes + chunkBytes*int64(len(t.unsized)))
	})
	return e, err
}

// estimateStored counts the chunks of a stream that are in the bucket, and returns the others.
func (r *volumeReader) estimateStored(
	ctx context.Context, t *volumeScan, stream labels.Labels, chunks []blockplan.Chunk,
) (inMemory []blockplan.Chunk, _ error) {
	for _, c := range withoutCopies(chunks) {
		if !isStored(c) {
			inMemory = append(inMemory, c)
			continue
		}
		if !t.interval.Overlaps(c.First, c.Last) {
			continue
		}
		plan, err := r.planner.Plan(ctx, stream, &c, nil)
		if err != nil {
			return nil, err
		}
		switch {
		case plan.Index != nil:
			r.estimateBlocks(t, plan.Steps)
		case c.Sizes(logql.IndexSize).Known():
			t.addSized(&c)
		default:
			t.unsized = append(t.unsized, c)
		}
	}
	return inMemory, nil
}

func (r *volumeReader) estimateBlocks(t *volumeScan, steps []blockplan.Step) {
	for i := range steps {
		s := &steps[i]
		t.density = blockplan.Density(steps[i : i+1])
		if s.Access == blockplan.Columns && t.addColumns(s.Described) == blockplan.NoReason {
			continue
		}
		entries, bytes := r.planner.Totals(s)
		t.put(0, bytesWithin(t.interval, s.First, s.Last, bytes), entries)
	}
}

// bytesWithin spreads bytes evenly from first to last, both inclusive, and returns those in an interval.
func bytesWithin(interval model.Interval, first, last, bytes int64) int64 {
	inside := max(min(last+1, interval.End)-max(first, interval.Start), 0)
	return int64(float64(inside) / float64(last+1-first) * float64(bytes))
}

// isStored reports whether reading a chunk may fetch it from the bucket. A mask hides the reference, but not the key.
func isStored(c blockplan.Chunk) bool {
	_, ok := c.Identity().Ref()
	return ok || (c.Mask() != nil && c.Key() != "")
}

// withoutCopies removes the chunks whose lines another chunk most likely has, too: the sources of a merged chunk, and
// the chunks of replicas that flush at different times. Such chunks lie within the other chunk, and one of them begins
// with it. Chunks that overlap by chance, such as those of late lines, rarely begin in the same millisecond.
func withoutCopies(chunks []blockplan.Chunk) (kept []blockplan.Chunk) {
	// Chunks in memory have exact bounds. These are rounded as the bounds of stored chunks are.
	const milli = int64(time.Millisecond)
	first := func(c blockplan.Chunk) int64 { return model.FloorDiv(c.First, milli) }
	last := func(c blockplan.Chunk) int64 { return -model.FloorDiv(-c.Last, milli) }
	slices.SortStableFunc(chunks, func(a, b blockplan.Chunk) int {
		return cmp.Or(cmp.Compare(first(a), first(b)), cmp.Compare(last(b), last(a)))
	})

	var cover blockplan.Chunk
	for i, c := range chunks {
		// Copies that are both in memory stay, because their lines are compared.
		covered := cover.LazyChunk != nil && last(c) <= last(cover)
		if covered && (isStored(cover) || isStored(c)) {
			continue
		}
		kept = append(kept, c)

		// One timestamp may fill several chunks, which are no copies.
		spansTime := last(c)-first(c) > 1
		beginsWithNext := i+1 < len(chunks) && first(chunks[i+1]) == first(c)
		if spansTime && beginsWithNext && !covered {
			cover = c
		}
	}
	return kept
}
