package skipstore

import (
	"context"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"logstore/internal/mapped"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// bundleRun is a coalesced read of adjacent skip indexes in a bundle.
type bundleRun struct {
	refs []model.ChunkRef
	// ranges are the byte ranges to read, ascending. If whole is set, they have the middle of the bundle and the wanted
	// parts of all its skip indexes.
	ranges []skipindex.ByteRange
	whole  bool

	reading shared[*runBytes]
	read    atomic.Bool
}

// runBytes are the bytes that a run has read.
type runBytes struct {
	directory *skipindex.Bundle
	ranges    bundleBytes
	parts     skipindex.Parts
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
	for z := range want.EachZone {
		out.Zones[z] = b.cut(at.Zone(z))
	}
	for g := range want.EachGroup {
		out.Fields[g] = b.cut(at.Group(g))
	}
}

// runOf reads a run unless it was read before, and returns its bytes. Concurrent callers share one read. For a
// run that was read before it returns nil, as its skip indexes are in the cache.
func (s *Store) runOf(ctx context.Context, p *wantedBundle, plan *readPlan, run *bundleRun) (*runBytes, error) {
	if run.read.Load() {
		return nil, nil
	}
	return run.reading.do(ctx, func() (*runBytes, error) { return s.readRun(ctx, p, plan, run) })
}

// runsOf groups the chunks, which are sorted, into runs whose wanted parts are close to each other in the bundle.
// The runs include the heads of the skip indexes if heads is set. bridged is the largest gap between two parts that is
// read with them. A run begins and ends with a chunk that the bundle has.
func runsOf(
	d *skipindex.Bundle, refs []model.ChunkRef, want skipindex.Parts, heads bool, bridged int,
) (out []*bundleRun) {
	var last, parts []skipindex.ByteRange
	end := func(begin, end int) {
		if end > begin {
			run := &bundleRun{refs: refs[begin:end]}
			for _, e := range last {
				if e.Len() > 0 {
					run.ranges = appendRange(run.ranges, e, bridged)
				}
			}
			out = append(out, run)
		}
	}
	begin, next := 0, 0
	for i, ref := range refs {
		at, ok := d.Find(ref)
		if !ok {
			continue
		}
		parts = wantedOf(parts, &at, want, heads)
		gap, filled := 0, 0
		for k := range last {
			gap, filled = gap+parts[k].From-last[k].To, filled+min(1, last[k].Len())
		}
		if next == 0 || gap > maxGap || sizeOf(last) > maxRun*(1+filled)/2 {
			end(begin, next)
			last, begin = append([]skipindex.ByteRange{}, parts...), i
		}
		for k := range last {
			last[k].To = parts[k].To
		}
		next = i + 1
	}
	end(begin, next)
	return out
}

// wantedOf returns the positions of the wanted parts of a skip index, ascending. It reuses out.
func wantedOf(out []skipindex.ByteRange, at *skipindex.Location, want skipindex.Parts, head bool) []skipindex.ByteRange {
	out = out[:0]
	for g := range want.EachGroup {
		out = append(out, at.Group(g))
	}
	slices.Reverse(out)
	if want.Has(skipindex.Columns) {
		out = append(out, at.Columns)
	}
	if head {
		out = append(out, at.Head)
	}
	for z := range want.EachZone {
		out = append(out, at.Zone(z))
	}
	return out
}

// readRun reads the skip indexes of a run into the cache. It also returns their bytes, because the cache may evict them
// before the callers use them.
func (s *Store) readRun(ctx context.Context, p *wantedBundle, plan *readPlan, run *bundleRun) (*runBytes, error) {
	if run.read.Load() || p.damaged.Load() {
		return nil, nil
	}
	read, err := s.readRanges(ctx, p, run.ranges, "sidecars")
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	defer run.read.Store(true)
	if err != nil {
		return nil, nil //nolint:nilerr // it was counted, and the query reads the chunks
	}
	out := &runBytes{directory: plan.directory, ranges: read, parts: plan.want}
	if opened := p.opened.Load(); opened != nil {
		out.ranges = append(out.ranges, bundleRange{p.Middle.From, opened.middle})
	}
	if out.directory == nil {
		out.directory = s.bundles.directory(p.key)
	}
	if out.directory == nil {
		if out.directory, err = s.takeDirectory(p.bundleInfo, read.cut(p.Middle)); err != nil {
			return nil, nil //nolint:nilerr // as above
		}
	}
	if run.whole && !objstore.IsDirectory(p.bucket) {
		// The query may need other parts next. The copy frees the rest of the bytes.
		p.opened.Store(&openedBundle{out.directory, slices.Clone(read.cut(p.Middle))})
	}
	s.unpack(p, run, out)
	return out, nil
}

// readRanges reads ranges of a bundle, concurrently unless the bundle is a file. what is their label in the metrics.
func (s *Store) readRanges(ctx context.Context, p *wantedBundle, ranges []skipindex.ByteRange, what string) (bundleBytes, error) {
	out := make(bundleBytes, len(ranges))
	read := func(ctx context.Context, i int) (err error) {
		out[i].from = ranges[i].From
		out[i].data, err = s.readBundle(ctx, p.bucket, p.bundleInfo, ranges[i], what)
		return err
	}
	if len(ranges) == 1 || objstore.IsDirectory(p.bucket) {
		var err error
		for i := 0; i < len(ranges) && err == nil; i++ {
			err = read(ctx, i)
		}
		return out, err
	}

	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(rangesAtOnce)
	for i := range ranges {
		g.Go(func() error { return read(ctx, i) })
	}
	return out, g.Wait()
}

// unpack caches the skip indexes of a run. For a whole bundle it caches all, because a query often needs the others
// next.
func (s *Store) unpack(p *wantedBundle, run *bundleRun, read *runBytes) {
	refs := run.refs
	if run.whole {
		refs = read.directory.Refs()
	}
	b := recordBatches.Get().(*recordBatch)
	defer recordBatches.Put(b)
	// The last record exceeds batchBytes. This suffices for most.
	recordBytes := 4<<10 + 4*read.directory.Size()/max(1, read.directory.Len())
	if size := min(batchBytes+recordBytes, 8*batchBytes); cap(b.data) < size {
		b.data = make([]byte, 0, size+batchBytes/4)
	}

	// Each record is written at once, while the bytes of its skip index are in the processor's cache.
	now, decoded := s.millis(), 0
	var pins mapped.Pins
	defer pins.Release()
	d := runDecoder{store: s, pins: &pins, bundle: p.bundleInfo, read: read}
	for i := range refs {
		if o, parts := d.decode(&refs[i]); o != nil {
			s.cache.add(b, &refs[i], o, parts, now)
			decoded++
		}
		if len(b.data) >= batchBytes {
			s.keepBatch(b)
		}
	}
	s.metrics.read.WithLabelValues("packed").Add(float64(decoded))
	s.keepBatch(b)
}

// runDecoder decodes the skip indexes of a run.
type runDecoder struct {
	store *Store
	// pins hold the cached parts that are joined with those of the run.
	pins   *mapped.Pins
	bundle *bundleInfo
	read   *runBytes

	encoded skipindex.Bytes
	decoder skipindex.Decoder
}

// decode returns a skip index with the parts that were read and the parts that are cached, nil if it is missing or
// damaged. It is valid until the next call.
func (d *runDecoder) decode(ref *model.ChunkRef) (*skipindex.ChunkIndex, skipindex.Parts) {
	at, ok := d.read.directory.Find(*ref)
	if !ok {
		return nil, 0
	}
	parts := d.read.parts
	d.read.ranges.cutParts(&d.encoded, &at, parts)
	o, err := d.decoder.OpenParts(&d.encoded, parts, *ref)
	if err != nil {
		d.store.markDamaged(d.bundle)
		return nil, 0
	}

	if r, none, ok := d.store.find(d.pins, ref, 0); ok && !none && o.Join(r) {
		parts |= r.Parts()
	}
	return o, parts
}
