package skipstore

import (
	"context"

	"logstore/pkg/format/skipindex"
)

// maxAhead bounds the concurrent readahead of a query, in bundles, with one run of each.
const maxAhead = 8

// aheadOf returns the bundles to read ahead after the first read of p: its neighbours that were not read yet, up to
// room bytes. It returns none after later reads. A query that has reached the bundles of several days usually continues
// with the next one, because log queries begin with a short time range. The caller holds w.mu.
func (w *wantedBundles) aheadOf(p *wantedBundle, want skipindex.Parts, room int) (out []*wantedBundle) {
	if p.asked {
		return nil
	}
	p.asked = true
	for k := 1; k <= maxAhead; k++ {
		for _, i := range []int{p.number - k, p.number + k} {
			if i < 0 || i >= len(w.bundles.list) || w.bundles.list[i].asked || w.bundles.list[i].ahead {
				continue
			}
			n := w.bundles.list[i]
			ranges, _ := n.ranges(want)
			if room -= min(sizeOf(ranges), maxWhole); room < 0 || len(out) == maxAhead {
				return out
			}
			n.ahead = true
			out = append(out, n)
		}
	}
	return out
}

// readAhead starts reading the bundles that a query will probably need next, if the cache is large enough to hold them
// until then. The goroutines end with the context.
func (s *Store) readAhead(ctx context.Context, w *wantedBundles, p *wantedBundle, want skipindex.Parts) {
	if s.cache.ring.Limit() < 4*maxAhead*maxRun {
		return
	}
	w.mu.Lock()
	bundles := w.aheadOf(p, want, int(s.cache.ring.Limit()/4))
	w.mu.Unlock()
	for _, next := range bundles {
		go s.readFirstRun(ctx, next, want, next.number < p.number)
	}
}

// readFirstRun reads the run of a bundle that a query needs first, which is the last one if the query goes backward.
func (s *Store) readFirstRun(ctx context.Context, p *wantedBundle, want skipindex.Parts, backward bool) {
	plan, err := s.planFor(ctx, p, want)
	if err != nil || len(plan.runs) == 0 {
		return
	}
	first := plan.runs[0]
	if backward {
		first = plan.runs[len(plan.runs)-1]
	}
	_, _ = s.runOf(ctx, p, plan, first) // the query reports errors when it reads the run
}
