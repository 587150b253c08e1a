package skipstore

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// A search for an ID sifts the chunks of a batch in two round trips, for all large bundles at once. It reads the
// directory of a bundle together with a page of its ID table, and then the skip indexes of the few chunks that are
// left. A small bundle is read as for any other query, which takes one round trip. So is a bundle that fails to be
// sifted, or in which many chunks are left.

const (
	// minSiftedBytes is what a search would read of a bundle, from which on sifting is worth a round trip. If the batch
	// has such a bundle, or reads from a directory, it also sifts those of an eighth of that size.
	minSiftedBytes = 2 * maxGap
	// maxSparse is the number of chunks up to which their skip indexes are read one by one.
	maxSparse = 8
	// maxSparseGap replaces maxGap between the parts of one such skip index, and between pages.
	maxSparseGap = 4 << 10
	// maxLookedUp bounds the cached hashes and rows together.
	maxLookedUp = 50_000
)

// sieve is the search by which the bundles of a batch are sifted.
type sieve struct {
	search skipindex.IDSearch
	// want are the parts that are read of the chunks that are left.
	want skipindex.Parts
	// minBytes is what a search would read of a bundle, from which on the bundle is sifted.
	minBytes int
}

// newSieve returns the sieve for some bundles.
func (s *Store) newSieve(w *wantedBundles, search skipindex.IDSearch, want skipindex.Parts) *sieve {
	v := &sieve{search: search, want: want, minBytes: s.minSifted}
	if objstore.IsDirectory(w.bucket) || slices.ContainsFunc(w.bundles.list, v.takes) {
		v.minBytes /= 8
	}
	return v
}

// takes reports whether a bundle is sifted.
func (v *sieve) takes(p *wantedBundle) bool {
	ranges, _ := p.ranges(v.want)
	// The smallest filter is more than half as large as its row and its head. Release 0.10.0 dropped the filters of
	// copied chunks, and only the ID table spares the search all their lines.
	lacksFilters := int(p.Size)-p.IDs.Size()-p.Middle.To < p.Middle.Len()/2
	return p.IDs.PageSize > 0 && (sizeOf(ranges) >= v.minBytes || lacksFilters)
}

// siftedBundle is the result of sifting a bundle. Its zero value says nothing.
type siftedBundle struct {
	// verdicts has an element for each wanted chunk.
	verdicts []skipindex.Verdict
	// left reads the chunks that are left. It is nil if they are many.
	left *wantedBundle
}

// Sift reports whether the ID table of its bundle rules a chunk out, and how many blocks the chunk then has. Otherwise
// the caller will read the wanted parts of its skip index. The first call for a batch starts sifting all its bundles,
// until the context ends. Calls with another search rule out nothing.
func (s *Store) Sift(
	ctx context.Context, ref model.ChunkRef, search skipindex.IDSearch, want skipindex.Parts, batch *QueryBatch,
) (blocks int, ok bool) {
	if !s.Enabled() || batch == nil || s.suspended() {
		return 0, false
	}
	ctx = objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout)
	w := s.wantedWith(ref, batch)
	if w == nil || s.findBundles(ctx, w) != nil {
		return 0, false
	}
	if w.sieve.Load() == nil && w.sieve.CompareAndSwap(nil, s.newSieve(w, search, want)) {
		batch.sifting.Store(true)
		if slices.ContainsFunc(w.bundles.list, (*wantedBundle).worthSifting) {
			go s.siftAhead(ctx, w, ref.From, aheadLimit(w.bucket))
		}
	}
	return w.ruledOut(ref, search, func(p *wantedBundle) *siftedBundle { return s.sift(ctx, p) })
}

// Sifted is Sift as far as bundles have been sifted. It does not block.
func (s *Store) Sifted(ref model.ChunkRef, predicates []skipindex.Predicate, batch *QueryBatch) (blocks int, ok bool) {
	if batch == nil || !batch.sifting.Load() {
		return 0, false
	}
	w := s.wantedWith(ref, batch)
	if w == nil || w.sieve.Load() == nil {
		return 0, false
	}
	soFar := func(p *wantedBundle) *siftedBundle { return p.sifted.Load() }
	return w.ruledOut(ref, skipindex.SeekIDs(predicates), soFar)
}

// ruledOut returns the verdict of the first sifted bundle that has a chunk, in the order of readWanted.
func (w *wantedBundles) ruledOut(
	ref model.ChunkRef, search skipindex.IDSearch, resultOf func(*wantedBundle) *siftedBundle,
) (blocks int, ok bool) {
	if !slices.Equal(search, w.sieve.Load().search) {
		return 0, false
	}
	for _, replaced := range [2]bool{false, true} {
		for p := range w.bundles.at(ref.From) {
			if p.replaced != replaced {
				continue
			}
			if verdict, known := p.verdictOn(ref, resultOf(p)); known && verdict.Bundled {
				return int(verdict.Blocks), verdict.RuledOut
			}
		}
	}
	return 0, false
}

// verdictOn returns the verdict on a chunk in the result of sifting the bundle, which may be nil.
func (p *wantedBundle) verdictOn(ref model.ChunkRef, sifted *siftedBundle) (verdict skipindex.Verdict, known bool) {
	if sifted == nil || sifted.verdicts == nil {
		return verdict, false
	}
	i, known := slices.BinarySearchFunc(p.refs, ref, skipindex.CompareBundled)
	if known {
		verdict = sifted.verdicts[i]
	}
	return verdict, known
}

// narrowedTo returns the bundle through which the skip index of a chunk is read: only the chunks that sifting has left,
// if it is one of them, and nil if the bundle is known to lack it.
func (p *wantedBundle) narrowedTo(ref model.ChunkRef) *wantedBundle {
	sifted := p.sifted.Load()
	switch verdict, known := p.verdictOn(ref, sifted); {
	case known && !verdict.Bundled:
		return nil
	case known && !verdict.RuledOut && sifted.left != nil:
		return sifted.left
	}
	return p
}

// worthSifting reports whether the batch has a sieve, and the bundle is large enough for it.
func (p *wantedBundle) worthSifting() bool {
	v := p.among.sieve.Load()
	return v != nil && v.takes(p)
}

// leftToSieve reports whether the bundle must not be read ahead, because few of its chunks are likely to be needed.
func (p *wantedBundle) leftToSieve() bool {
	if sifted := p.sifted.Load(); sifted != nil {
		return sifted.left != nil
	}
	return p.worthSifting()
}

// siftAhead sifts the bundles of a batch, and reads the chunks that are left. It begins nearest to a time in ms.
func (s *Store) siftAhead(ctx context.Context, w *wantedBundles, from int64, limit int) {
	list := w.bundles.list
	nearest := max(0, slices.IndexFunc(list, func(p *wantedBundle) bool { return p.Last >= from }))
	var group errgroup.Group
	group.SetLimit(limit)
	for k := 0; k < 2*len(list) && ctx.Err() == nil; k++ {
		i := nearest + k/2
		if k%2 == 1 {
			i = nearest - 1 - k/2
		}
		if i < 0 || i >= len(list) || list[i].replaced || !list[i].worthSifting() {
			continue
		}
		group.Go(func() error {
			if sifted := s.sift(ctx, list[i]); sifted != nil && sifted.left != nil {
				s.readRunsAhead(ctx, sifted.left, w.sieve.Load().want, true, false)
			}
			return nil
		})
	}
	_ = group.Wait() // The functions return nil.
}

// sift returns the result of sifting a bundle, or nil if the context has ended.
func (s *Store) sift(ctx context.Context, p *wantedBundle) *siftedBundle {
	for p.sifted.Load() == nil && ctx.Err() == nil {
		_, _ = p.sifting.do(ctx, func() (struct{}, error) {
			if p.sifted.Load() != nil {
				return struct{}{}, nil
			}
			if sifted := s.judgeAll(ctx, p); ctx.Err() == nil {
				p.sifted.Store(sifted)
			}
			return struct{}{}, nil
		})
	}
	return p.sifted.Load()
}

// judgeAll sifts a bundle. Errors were counted, and the query then reads the skip indexes or the chunks.
func (s *Store) judgeAll(ctx context.Context, p *wantedBundle) *siftedBundle {
	if !p.worthSifting() || p.damaged.Load() {
		return &siftedBundle{}
	}
	search := p.among.sieve.Load().search
	directory, rows, err := s.lookUp(ctx, p, search.Hashes())
	if err != nil {
		return &siftedBundle{}
	}

	sifted := &siftedBundle{verdicts: make([]skipindex.Verdict, len(p.refs))}
	var left []model.ChunkRef
	for i, ref := range p.refs {
		verdict := directory.Judge(ref, search, rows)
		if verdict.Bundled && !verdict.RuledOut {
			left = append(left, ref)
		}
		sifted.verdicts[i] = verdict
	}
	if len(left) <= maxSparse {
		sifted.left = &wantedBundle{
			bundleInfo: p.bundleInfo,
			bucket:     p.bucket,
			refs:       left,
			among:      &wantedBundles{}, // It has no neighbours to read ahead.
			sparse:     true,
		}
	}
	return sifted
}
