package skipstore

import (
	"context"
	"sync"

	"logstore/internal/membudget"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/objstore"
)

// A query that misses a skip index will miss the same parts of its other chunks next. So the first miss reads these
// parts from the neighbouring bundles, too, and a month costs one round trip in place of thirty. The window of bundles
// moves with the query. Log queries begin with a short time range, so their first batch has few bundles.

const (
	// maxAhead bounds the bundles in the window, and maxAheadBytes the bytes that are read of them.
	maxAhead      = 128
	maxAheadBytes = 64 << 20
	// maxFilesAhead replaces maxAhead in a directory, where reading ahead saves no round trips.
	maxFilesAhead = 8
	// minCacheAhead is the size of the cache below which it might evict skip indexes before the query reaches them.
	minCacheAhead = 32 << 20
)

// expectedBytes estimates the bytes that a batch reads of the bundle for some parts.
func (p *wantedBundle) expectedBytes(want skipindex.Parts) int {
	ranges, parts := p.ranges(want)
	size := sizeOf(ranges)
	for range (want &^ parts).EachGroup {
		size += p.Fields / skipindex.FieldGroups
	}
	return min(size, p.Middle.Len()+maxPerWanted*len(p.refs))
}

// windowLocked returns the bundles around p, nearest first, whose wanted parts the query has not begun to read. It
// ends at count bundles or room bytes. Bundles that were read ahead and are not used yet count against both.
func (w *wantedBundles) windowLocked(p *wantedBundle, want skipindex.Parts, count, room int) (out []*wantedBundle) {
	for k := 1; k < len(w.bundles.list); k++ {
		for _, i := range [2]int{p.number - k, p.number + k} {
			if i < 0 || i >= len(w.bundles.list) {
				continue
			}
			n := w.bundles.list[i]
			if n.replaced || n.used.has(want) || n.leftToSieve() {
				continue
			}
			if count, room = count-1, room-n.expectedBytes(want); count < 0 || room < 0 {
				return out
			}
			if !n.ahead.has(want) {
				n.ahead.add(want)
				out = append(out, n)
			}
		}
	}
	return out
}

// partsRead are the parts that were requested of a bundle. The zero value has not even the heads.
type partsRead struct {
	heads bool
	parts skipindex.Parts
}

func (r *partsRead) has(want skipindex.Parts) bool { return r.heads && r.parts.Has(want) }
func (r *partsRead) add(want skipindex.Parts)      { r.heads, r.parts = true, r.parts|want }

// aheadLimit returns how many bundles of a bucket are read ahead at a time.
func aheadLimit(bucket objstore.Bucket) int {
	if objstore.IsDirectory(bucket) {
		return maxFilesAhead
	}
	return maxAhead
}

// readAhead notes that the query uses some parts of a bundle. The first time, it starts reading them from the bundles
// of the window, as far as the memory budget has room. The goroutines end with the context.
func (s *Store) readAhead(ctx context.Context, p *wantedBundle, want skipindex.Parts) {
	cache, w := s.cache.ring.Limit(), p.among
	if cache < minCacheAhead {
		return
	}
	w.mu.Lock()
	if p.used.has(want) {
		w.mu.Unlock()
		return
	}
	p.used.add(want)
	remote := !objstore.IsDirectory(p.bucket)
	window := w.windowLocked(p, want, aheadLimit(p.bucket), int(min(cache/4, maxAheadBytes)))
	w.mu.Unlock()

	memory := membudget.Of(ctx)
	for i, next := range window {
		size := int64(next.expectedBytes(want))
		if !memory.TakeSpare(size) {
			w.mu.Lock()
			for _, left := range window[i:] {
				left.ahead = partsRead{}
			}
			w.mu.Unlock()
			return
		}
		go func() {
			defer memory.GiveSpare(size)
			s.readRunsAhead(ctx, next, want, remote, next.number < p.number)
		}()
	}
}

// readRunsAhead reads all runs of a bundle, or only the run that the query needs first, which is the last one if the
// query goes backward. The query reports errors when it reads a run itself.
func (s *Store) readRunsAhead(ctx context.Context, p *wantedBundle, want skipindex.Parts, all, backward bool) {
	plan, err := s.planWith(ctx, p, want)
	if err != nil || len(plan.runs) == 0 {
		return
	}
	runs := plan.runs
	switch {
	case all:
	case backward:
		runs = runs[len(runs)-1:]
	default:
		runs = runs[:1]
	}

	var reads sync.WaitGroup
	for _, run := range runs[1:] {
		reads.Go(func() { _, _ = s.runOf(ctx, p, plan, run) })
	}
	_, _ = s.runOf(ctx, p, plan, runs[0])
	reads.Wait()
}
