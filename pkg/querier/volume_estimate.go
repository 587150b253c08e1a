package querier

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/model"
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
		return nil, limitError("volumes are disabled (limits_config.volume_enabled)")
	}
	if err := checkLength(interval, 0, lim, q.now()); err != nil {
		return nil, err
	}
	sizes, _, err := askWarned(ctx, interval, q.estimateStreams)
	return sizes, err
}

func (q *Querier) estimateStreams(ctx context.Context, interval model.Interval) (sizes []StreamSize, err error) {
	const streamOverhead = 64
	var unsized int64
	req := VolumeRequest{Interval: interval, estimated: true}
	err = q.count(ctx, "volume", req, func() func(*logql.Stream, *volumeScan) error {
		sizes, unsized = nil, 0
		return func(s *logql.Stream, t *volumeScan) error {
			if t.empty() && t.unsized == 0 {
				return nil
			}
			unsized += t.unsized
			sizes = append(sizes, StreamSize{Labels: s.Labels.Copy(), Bytes: t.bytes[0]})
			return t.limits.Memory.Take(int64(s.Labels.ByteSize()) + streamOverhead)
		}
	})
	if unsized > 0 {
		Warn(ctx, fmt.Sprintf("the volumes leave out chunks that have no skip index (%d)", unsized))
	}
	return sizes, err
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
		switch _, _, sized := c.IndexSize(); {
		case plan.Index != nil:
			r.estimateBlocks(t, plan.Steps)
		case sized:
			t.addSized(&c)
		default:
			t.unsized++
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
		inside := min(s.Last+1, t.interval.End) - max(s.First, t.interval.Start)
		share := float64(inside) / float64(s.Last+1-s.First)
		t.put(0, int64(share*float64(bytes)), entries)
	}
}

// isStored reports whether reading a chunk may fetch it from the bucket. A mask hides the reference, but not the key.
func isStored(c blockplan.Chunk) bool {
	_, ok := c.Ref()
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
