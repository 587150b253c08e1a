package skipstore

import (
	"context"
	"math/bits"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"logstore/internal/growstack"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// bundleRun is a coalesced read of adjacent skip indexes in a bundle.
type bundleRun struct {
	refs []model.ChunkRef
	// ranges are the byte ranges to read, ascending. If whole is set, they have the middle of the bundle and the wanted
	// parts of all its skip indexes.
	ranges []skipindex.ByteRange
	whole  bool

	reading shared[map[model.ChunkRef]foundSkipIndex]
	read    atomic.Bool
}

// foundSkipIndex is a skip index, with the parts that were read.
type foundSkipIndex struct {
	object *skipindex.ChunkIndex
	parts  skipindex.Parts
}

// bundleRange has the bytes of a bundle from an offset on.
type bundleRange struct {
	from int
	data []byte
}

// bundleBytes are some ranges of a bundle.
type bundleBytes []bundleRange

// cut returns the bytes of e, nil if no range contains it completely.
func (b bundleBytes) cut(e skipindex.ByteRange) []byte {
	for _, r := range b {
		if e.From >= r.from && e.To-r.from <= len(r.data) {
			return r.data[e.From-r.from : e.To-r.from : e.To-r.from]
		}
	}
	return nil
}

// cutParts sets the head and the wanted parts of a skip index, as far as the ranges contain them.
func (b bundleBytes) cutParts(out *skipindex.Bytes, at *skipindex.Location, want skipindex.Parts) {
	out.Head, out.Columns = b.cut(at.Head), b.cut(at.Columns)
	for z := range out.Zones {
		if want.Has(skipindex.Zone(z)) {
			out.Zones[z] = b.cut(at.Zone(z))
		}
	}
	for g := range out.Fields {
		if want.Has(skipindex.FieldGroup(g)) {
			out.Fields[g] = b.cut(at.Group(g))
		}
	}
}

// runOf reads a run unless it was read before, and returns its skip indexes. Concurrent callers share one read. For a
// run that was read before it returns nil, as its skip indexes are in the cache.
func (s *Store) runOf(ctx context.Context, p *wantedBundle, plan *readPlan, run *bundleRun) (map[model.ChunkRef]foundSkipIndex, error) {
	if run.read.Load() {
		return nil, nil
	}
	return run.reading.do(ctx, func() (map[model.ChunkRef]foundSkipIndex, error) { return s.readRun(ctx, p, plan, run) })
}

// runsOf groups the chunks, which are sorted, into runs whose wanted parts are close to each other in the bundle.
// bridged is the largest gap between two parts that is read with them.
func runsOf(d *skipindex.Bundle, refs []model.ChunkRef, want skipindex.Parts, bridged int) (out []*bundleRun) {
	var last []skipindex.ByteRange
	end := func(begin, end int) {
		if last != nil {
			run := &bundleRun{refs: refs[begin:end]}
			for _, e := range last {
				if e.Len() > 0 {
					run.ranges = appendRange(run.ranges, e, bridged)
				}
			}
			out = append(out, run)
		}
	}
	begin := 0
	for i, ref := range refs {
		at, ok := d.Find(ref)
		if !ok {
			continue
		}
		parts := wantedOf(at, want)
		gap, filled := 0, 0
		for k := range last {
			gap, filled = gap+parts[k].From-last[k].To, filled+min(1, last[k].Len())
		}
		if last == nil || gap > maxGap || sizeOf(last) > maxRun*(1+filled)/2 {
			end(begin, i)
			last, begin = parts, i
		}
		for k := range last {
			last[k].To = parts[k].To
		}
	}
	end(begin, len(refs))
	return out
}

// wantedOf returns the positions of the wanted parts of a skip index, ascending.
func wantedOf(at skipindex.Location, want skipindex.Parts) []skipindex.ByteRange {
	out := make([]skipindex.ByteRange, 0, bits.OnesCount64(uint64(want)))
	for g := skipindex.FieldGroups - 1; g >= 0; g-- {
		if want.Has(skipindex.FieldGroup(g)) {
			out = append(out, at.Group(g))
		}
	}
	if want.Has(skipindex.Columns) {
		out = append(out, at.Columns)
	}
	for z := range skipindex.Zones {
		if want.Has(skipindex.Zone(z)) {
			out = append(out, at.Zone(z))
		}
	}
	return out
}

// readRun reads the skip indexes of a run into the cache. It also returns them, because the cache may evict them before
// the callers use them.
func (s *Store) readRun(ctx context.Context, p *wantedBundle, plan *readPlan, run *bundleRun) (map[model.ChunkRef]foundSkipIndex, error) {
	if run.read.Load() || p.damaged.Load() {
		return nil, nil
	}
	read, err := s.readRanges(ctx, p, run.ranges)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	defer run.read.Store(true)
	if err != nil {
		return nil, nil //nolint:nilerr // it was counted, and the query reads the chunks
	}
	if plan.directory != nil {
		return s.unpack(p, plan, run, plan.directory, append(read, plan.heads)), nil
	}
	d := s.bundles.directory(p.key)
	if d == nil {
		if d, err = s.takeDirectory(p.bundleInfo, read.cut(p.Middle)); err != nil {
			return nil, nil //nolint:nilerr // as above
		}
	}
	return s.unpack(p, plan, run, d, read), nil
}

// readRanges reads ranges of a bundle concurrently.
func (s *Store) readRanges(ctx context.Context, p *wantedBundle, ranges []skipindex.ByteRange) (bundleBytes, error) {
	out := make(bundleBytes, len(ranges))
	g, gctx := errgroup.WithContext(ctx)
	g.SetLimit(rangesAtOnce)
	for i, e := range ranges {
		g.Go(func() (err error) {
			growstack.Grow()
			out[i].from = e.From
			out[i].data, err = s.readBundle(gctx, p.bucket, p.bundleInfo, e, "sidecars")
			return err
		})
	}
	return out, g.Wait()
}

// maxReturned bounds the skip indexes that a run returns if the cache has room for all. Decoded, those of small chunks
// take several times their bytes.
const maxReturned = 256

// unpack decodes the skip indexes of a run from the given bytes, and caches them. For a whole bundle it decodes all,
// because a query often needs the others next.
func (s *Store) unpack(p *wantedBundle, plan *readPlan, run *bundleRun, d *skipindex.Bundle, read bundleBytes) map[model.ChunkRef]foundSkipIndex {
	refs := run.refs
	if run.whole {
		refs = d.Refs()
	}
	found := make(map[model.ChunkRef]foundSkipIndex, min(len(refs), maxReturned))
	decoded := 0
	b := recordBatches.Get().(*recordBatch)
	defer recordBatches.Put(b)
	if cap(b.data) < 8*batchBytes {
		b.data = make([]byte, 0, 8*batchBytes) // This suffices for most records, and costs nothing until it is used.
	}

	// Each record is written at once, while the bytes of its skip index are in the processor's cache.
	now := s.now().UnixMilli()
	var encoded skipindex.Bytes
	for _, ref := range refs {
		at, ok := d.Find(ref)
		if !ok {
			continue
		}
		read.cutParts(&encoded, &at, plan.want)
		o, err := skipindex.OpenParts(&encoded, plan.want, ref)
		if err != nil {
			s.markDamaged(p.bundleInfo)
			continue
		}
		f := s.putInBatch(b, &ref, foundSkipIndex{o, plan.want}, now)
		decoded++
		if decoded <= maxReturned || !p.roomy {
			found[ref] = f
		}
	}
	s.metrics.read.WithLabelValues("packed").Add(float64(decoded))
	s.keepBatch(b)
	return found
}
