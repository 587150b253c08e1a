package skipstore

import (
	"context"
	"slices"
	"sync/atomic"

	"logstore/internal/mapped"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// readPlan is the read plan for a batch in one bundle.
type readPlan struct {
	// asked are the parts of the skip indexes for which the plan was made, and want those that are read, because they
	// were not cached.
	asked, want skipindex.Parts
	runs        []*bundleRun
	// directory is that of the bundle, unless the runs include it.
	directory *skipindex.Bundle
	// extra counts the reads that needed more parts than planned.
	extra atomic.Int32
}

// maxExtra is the number of skip indexes of a bundle that are read one by one because they need more parts than
// planned. After that, a new plan reads these parts of all.
const maxExtra = 2

// readFromBundle returns a skip index from a bundle, nil if the bundle does not have it, or if it was read and evicted since.
func (s *Store) readFromBundle(ctx context.Context, pins *mapped.Pins, p *wantedBundle, ref model.ChunkRef, want skipindex.Parts) (*skipindex.ChunkIndex, error) {
	plan, err := s.planFor(ctx, p, want)
	if err == nil && !plan.asked.Has(want) {
		s.awaitRuns(ctx, p, plan)
		plan, err = s.newReadPlan(ctx, p, []model.ChunkRef{ref}, want)
	}
	if err != nil {
		return nil, ctx.Err()
	}
	var read *runBytes
	for _, run := range plan.runs {
		if _, ok := slices.BinarySearchFunc(run.refs, ref, skipindex.CompareBundled); !ok {
			continue
		}
		if read, err = s.runOf(ctx, p, plan, run); err != nil {
			return nil, ctx.Err()
		}
		break
	}
	if o, _ := s.get(pins, ref, want); o != nil || read == nil {
		return o, nil
	}

	// The cache has not kept it.
	d := runDecoder{store: s, pins: pins, bundle: p.bundleInfo, read: read}
	if o, parts := d.decode(&ref); parts.Has(want) {
		return o, nil
	}
	return nil, nil
}

// planFor returns the read plan of a bundle. The first caller determines the parts that are read of all skip indexes,
// until more than maxExtra callers need other parts. The parts of each new plan are also read ahead.
func (s *Store) planFor(ctx context.Context, p *wantedBundle, want skipindex.Parts) (*readPlan, error) {
	if last := p.plan.Load(); last != nil && !last.asked.Has(want) && last.extra.Add(1) <= maxExtra {
		return last, nil
	}
	s.readAhead(ctx, p, want)
	return s.planWith(ctx, p, want)
}

// planWith returns a read plan of a bundle that has the wanted parts.
func (s *Store) planWith(ctx context.Context, p *wantedBundle, want skipindex.Parts) (*readPlan, error) {
	for {
		last := p.plan.Load()
		if last != nil && last.asked.Has(want) {
			return last, nil
		}
		_, err := p.planning.do(ctx, func() (struct{}, error) {
			if p.plan.Load() != last {
				return struct{}{}, nil
			}
			asked := want
			if last != nil {
				asked |= last.asked
				s.awaitRuns(ctx, p, last)
			}
			next, err := s.newReadPlan(ctx, p, p.refs, asked)
			if err == nil {
				p.plan.Store(next)
			}
			return struct{}{}, err
		})
		if err != nil {
			return nil, err
		}
	}
}

// awaitRuns waits for the runs of a plan that are being read, or are about to be. The next plan would read their bytes
// again.
func (s *Store) awaitRuns(ctx context.Context, p *wantedBundle, plan *readPlan) {
	for _, run := range plan.runs {
		if run.whole || run.reading.running.Load() != nil {
			_, _ = s.runOf(ctx, p, plan, run) // The error is that of the context.
		}
	}
}

// newReadPlan makes a read plan for the skip indexes that are not cached. If the wanted parts of all skip indexes in the
// bundle are small compared to the number of requested ones, they are read together with the middle, without a prior
// read of the directory. A batch reads the middle once.
func (s *Store) newReadPlan(
	ctx context.Context, p *wantedBundle, refs []model.ChunkRef, asked skipindex.Parts,
) (*readPlan, error) {
	plan := &readPlan{asked: asked, directory: s.bundles.directory(p.key)}
	if opened := p.opened.Load(); opened != nil {
		plan.directory = opened.directory
	}
	if plan.directory == nil && len(refs) > manyChunks && !s.readMiddle(ctx, p, plan) {
		return plan, ctx.Err()
	}

	var pins mapped.Pins
	missing := slices.DeleteFunc(candidates(refs, plan.directory), func(ref model.ChunkRef) bool {
		parts, known := s.lacks(&pins, ref, asked, p.roomy)
		if !known {
			plan.want |= parts
		}
		return known
	})
	pins.Release()
	fewFilters := plan.directory != nil && plan.directory.FilterBytes() <= smallFilters*len(missing)
	if plan.want.Zones() > 0 && p.roomy && fewFilters {
		plan.want |= skipindex.Filters
	}

	whole, parts := p.ranges(plan.want)
	small := parts.Has(plan.want) && sizeOf(whole) <= min(maxWhole, maxPerWanted*len(missing))
	switch {
	case len(missing) == 0:
	case p.sparse && plan.directory != nil:
		for i := range missing {
			plan.runs = append(plan.runs, runsOf(plan.directory, missing[i:i+1], plan.want, true, maxSparseGap)...)
		}
	case small && p.opened.Load() == nil:
		plan.want, plan.runs = parts, []*bundleRun{{refs: missing, ranges: whole, whole: true}}
	case plan.directory != nil || s.readMiddle(ctx, p, plan):
		plan.runs = runsOf(plan.directory, missing, plan.want, p.opened.Load() == nil, p.bridgedGap())
		if p.among.shard && len(missing) > 1 {
			includeNeighbours(plan.runs, plan.directory)
		}
	}
	return plan, ctx.Err()
}

// includeNeighbours adds to each run the chunks that lie between its own, whose bytes the run reads anyway.
func includeNeighbours(runs []*bundleRun, directory *skipindex.Bundle) {
	rows := directory.Refs()
	for _, run := range runs {
		from, _ := slices.BinarySearchFunc(rows, run.refs[0], skipindex.CompareBundled)
		to, found := slices.BinarySearchFunc(rows, run.refs[len(run.refs)-1], skipindex.CompareBundled)
		if found {
			to++
		}
		run.refs = rows[from:to]
	}
}

// smallFilters is the size of a bundle's filters, for each wanted chunk, up to which a search reads all zones. These
// bytes cost less than decoding and caching each skip index again for the next search.
const smallFilters = 1 << 10

// manyChunks is the number of chunks from which reading a directory is cheaper than looking all of them up in the
// cache. With very many streams, the time range of each bundle covers the chunks of all other bundles of its day.
const manyChunks = 10_000

// candidates returns those of the sorted chunks that a bundle may have. directory may be nil.
func candidates(refs []model.ChunkRef, directory *skipindex.Bundle) []model.ChunkRef {
	switch {
	case directory == nil:
		return slices.Clone(refs)
	case directory.Len() < len(refs):
		return slices.DeleteFunc(directory.Refs(), func(ref model.ChunkRef) bool {
			_, ok := slices.BinarySearchFunc(refs, ref, skipindex.CompareBundled)
			return !ok
		})
	}
	return slices.DeleteFunc(slices.Clone(refs), func(ref model.ChunkRef) bool {
		_, ok := directory.Find(ref)
		return !ok
	})
}

// readMiddle reads the directory of a bundle and the heads of its skip indexes, and reports whether it could.
func (s *Store) readMiddle(ctx context.Context, p *wantedBundle, plan *readPlan) bool {
	opened, err := s.openBundle(ctx, p.bucket, p.bundleInfo)
	if err != nil {
		return false
	}
	p.opened.Store(&opened)
	plan.directory = opened.directory
	return true
}
