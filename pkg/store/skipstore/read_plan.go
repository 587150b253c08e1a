package skipstore

import (
	"context"
	"slices"
	"sync/atomic"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// readPlan is the read plan for a batch in one bundle.
type readPlan struct {
	// asked are the parts of the skip indexes for which the plan was made, and want those that are read, because they
	// were not cached.
	asked, want skipindex.Parts
	runs        []*bundleRun
	// directory is that of the bundle, and heads are the bytes with the heads of the wanted skip indexes, unless the
	// runs include both.
	directory *skipindex.Bundle
	heads     bundleRange
	// extra counts the reads that needed more parts than planned.
	extra atomic.Int32
}

// maxExtra is the number of skip indexes of a bundle that are read one by one because they need more parts than
// planned. After that, a new plan reads these parts of all.
const maxExtra = 2

// covers reports whether the plan has the wanted parts, or was used for less than maxExtra reads that need more.
func (p *readPlan) covers(want skipindex.Parts) bool {
	return p.asked.Has(want) || p.extra.Add(1) <= maxExtra
}

// readFromBundle returns a skip index from a bundle, nil if the bundle does not have it, or if it was read and evicted since.
func (s *Store) readFromBundle(ctx context.Context, p *wantedBundle, ref model.ChunkRef, want skipindex.Parts) (*skipindex.ChunkIndex, error) {
	plan, err := s.planFor(ctx, p, want)
	if err != nil || !plan.asked.Has(want) {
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
	if o, _ := s.get(ref, want); o != nil || read == nil {
		return o, nil
	}

	// The cache has not kept it.
	d := runDecoder{store: s, bundle: p.bundleInfo, read: read}
	if o, parts := d.decode(&ref); parts.Has(want) {
		return o, nil
	}
	return nil, nil
}

// planFor returns the read plan of a bundle. The first caller determines the parts that are read of all skip indexes,
// until more than maxExtra callers need other parts.
func (s *Store) planFor(ctx context.Context, p *wantedBundle, want skipindex.Parts) (*readPlan, error) {
	for {
		last := p.plan.Load()
		if last != nil && last.covers(want) {
			return last, nil
		}
		_, err := p.planning.do(ctx, func() (struct{}, error) {
			if p.plan.Load() != last {
				return struct{}{}, nil
			}
			asked := want
			if last != nil {
				asked |= last.asked
			}
			next, err := s.newReadPlan(ctx, p, asked)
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

// newReadPlan makes a read plan for the skip indexes that are not cached. If the wanted parts of all skip indexes in the
// bundle are small compared to the number of requested ones, they are read together with the middle, without a prior
// read of the directory.
func (s *Store) newReadPlan(ctx context.Context, p *wantedBundle, asked skipindex.Parts) (*readPlan, error) {
	plan := &readPlan{asked: asked}
	directory := s.bundles.directory(p.key)
	if directory == nil && len(p.refs) > manyChunks {
		if s.readHeads(ctx, p, plan, nil) != nil {
			return plan, ctx.Err()
		}
		directory = plan.directory
	}

	missing := slices.DeleteFunc(p.candidates(directory), func(ref model.ChunkRef) bool {
		parts, known := s.lacks(ref, asked, p.roomy)
		if !known {
			plan.want |= parts
		}
		return known
	})
	if plan.want.Zones() > 0 && p.roomy && directory != nil && directory.FilterBytes() <= smallFilters*len(missing) {
		plan.want |= skipindex.Filters
	}

	whole, parts := p.ranges(plan.want)
	switch {
	case len(missing) == 0:
	case plan.heads.data != nil:
		plan.runs = runsOf(directory, missing, plan.want, p.bridgedGap())
	case parts.Has(plan.want) && sizeOf(whole) <= min(maxWhole, maxPerWanted*len(missing)):
		plan.want, plan.runs = parts, []*bundleRun{{refs: missing, ranges: whole, whole: true}}
	default:
		if err := s.readHeads(ctx, p, plan, missing); err == nil {
			plan.runs = runsOf(plan.directory, missing, plan.want, p.bridgedGap())
		}
	}
	return plan, ctx.Err()
}

// smallFilters is the size of a bundle's filters, for each wanted chunk, up to which a search reads all zones. These
// bytes cost less than decoding and caching each skip index again for the next search.
const smallFilters = 1 << 10

// manyChunks is the number of chunks from which reading a directory is cheaper than looking all of them up in the
// cache. With very many streams, the time range of each bundle covers the chunks of all other bundles of its day.
const manyChunks = 10_000

// candidates returns the chunks of the batch that the bundle may have. directory may be nil.
func (p *wantedBundle) candidates(directory *skipindex.Bundle) []model.ChunkRef {
	switch {
	case directory == nil:
		return slices.Clone(p.refs)
	case directory.Len() < len(p.refs):
		return slices.DeleteFunc(directory.Refs(), func(ref model.ChunkRef) bool { return !p.holds(ref) })
	}
	return slices.DeleteFunc(slices.Clone(p.refs), func(ref model.ChunkRef) bool {
		_, ok := directory.Find(ref)
		return !ok
	})
}

// readHeads reads the heads of the wanted skip indexes, and the directory if it is not cached.
func (s *Store) readHeads(ctx context.Context, p *wantedBundle, plan *readPlan, refs []model.ChunkRef) (err error) {
	if plan.directory = s.bundles.directory(p.key); plan.directory == nil {
		opened, err := s.openBundle(ctx, p.bucket, p.bundleInfo)
		plan.directory, plan.heads = opened.directory, bundleRange{p.Middle.From, opened.middle}
		return err
	}
	var heads skipindex.ByteRange
	for _, ref := range refs {
		if at, ok := plan.directory.Find(ref); ok {
			if heads.To == 0 {
				heads.From = at.Head.From
			}
			heads.To = at.Head.To
		}
	}
	if heads.Len() > 0 {
		plan.heads.from = heads.From
		plan.heads.data, err = s.readBundle(ctx, p.bucket, p.bundleInfo, heads, "directory")
	}
	return err
}
