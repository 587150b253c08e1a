package tail

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/backoff"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
)

const (
	// subscribed is after how long all other members are sure to report what they store.
	subscribed = time.Second
	// catchUpSpan is how old an entry may be that comes in while the other members are being subscribed to.
	catchUpSpan = time.Minute
	// catchUpTimeout bounds the search for such entries, and catchUpLimit how many are looked at.
	catchUpTimeout = 10 * time.Second
	catchUpLimit   = 5000
)

// sendPast sends the newest entries from start on, oldest first. Those that are younger than the delay are held back as
// live ones are.
func (s *Server) sendPast(ctx context.Context, t *tail, send func(*Frame) error) error {
	found, warnings, err := s.findPast(ctx, t, t.request.Start, t.request.Limit)
	if err != nil {
		return err
	}
	if slices.Contains(warnings, completeness.WarnUndeleted) {
		return ErrUndeleted
	}
	if len(warnings) > 0 {
		t.missed(t.begun, false)
	}
	t.hold(found)
	if t.found = len(t.held); t.found > 0 {
		t.oldest = t.held[0].entry.Timestamp
	}
	return sendEntries(t.release(time.Now().Add(-t.request.Delay), nil), nil, send)
}

// findPast returns the newest entries from start on, oldest first, those of clocks that are ahead included.
func (s *Server) findPast(ctx context.Context, t *tail, start int64, limit int) ([]tailEntry, []string, error) {
	end := time.Now().UnixNano() + 1
	for _, id := range t.tenants {
		lim := s.deps.Limits.For(id)
		ahead := time.Now().Add(lim.CreationGracePeriod).UnixNano()
		if most := int64(lim.MaxQueryLength); most > 0 && start <= math.MaxInt64-most {
			ahead = min(ahead, start+most)
		}
		end = max(end, ahead)
	}
	res, err := s.deps.Querier.Query(ctx, engine.LogRequest{
		Query:      engine.Query{Text: t.request.Text, Expr: t.request.Expr, Start: start, End: max(end, start+1)},
		Step:       time.Minute,
		Direction:  model.Backward,
		Limit:      limit,
		Categorize: t.request.Categorize,
		Origins:    true,
	})
	if err != nil {
		return nil, nil, err
	}
	streams, _ := res.Value.(engine.Streams)
	var found []tailEntry
	for _, s := range streams {
		for _, e := range s.Entries {
			found = append(found, tailEntry{labels: s.Labels, entry: e})
		}
	}
	// The labels of the result may part the entries of one stream, so their origins say which came first.
	slices.SortFunc(found, func(a, b tailEntry) int {
		x, y := &a.entry, &b.entry
		return cmp.Or(
			cmp.Compare(x.Timestamp, y.Timestamp),
			labels.Compare(x.Origin.Stream, y.Origin.Stream),
			cmp.Compare(y.Origin.Rank, x.Origin.Rank),
		)
	})
	return found, res.Warnings, nil
}

// hold has found entries wait for their turn, unless they were found before.
func (t *tail) hold(found []tailEntry) {
	for i := range found {
		h := t.hash(found[i].entry.Origin.Stream, &found[i])
		if _, seen := t.past[h]; !seen {
			t.past[h] = struct{}{}
			t.held = append(t.held, found[i])
		}
	}
	sortByTime(t.held)
}

// release returns the live entries with the held ones whose turn it is, ascending in time: as if those had arrived at
// their own time, or when the tail began if their clock is ahead.
func (t *tail) release(before time.Time, live []tailEntry) []tailEntry {
	n := len(t.held)
	if t.begun.After(before) {
		n, _ = slices.BinarySearchFunc(t.held, before.UnixNano()+1, func(e tailEntry, at int64) int { return cmp.Compare(e.entry.Timestamp, at) })
	}
	if n == 0 {
		return live
	}
	due := slices.Concat(t.held[:n], live)
	t.held = slices.Delete(t.held, 0, n)
	sortByTime(due)
	return due
}

func sortByTime(list []tailEntry) {
	slices.SortStableFunc(list, func(a, b tailEntry) int { return cmp.Compare(a.entry.Timestamp, b.entry.Timestamp) })
}

// catchUp searches once more when all other members report what they store: until then entries may have come in that
// only members have which did not report yet. The result is what it finds, much of it known already.
func (s *Server) catchUp(ctx context.Context, t *tail, running *sync.WaitGroup) <-chan []tailEntry {
	if s.deps.Peers == nil || len(s.deps.Peers()) == 0 {
		return nil
	}
	// With as many entries as were wanted, older ones may be missing on purpose.
	start := max(t.request.Start, t.begun.Add(-catchUpSpan).UnixNano())
	if t.request.Limit > 0 && t.found >= t.request.Limit {
		start = max(start, t.oldest+1)
	}
	limit := min(catchUpLimit, cmp.Or(t.maxEntries, catchUpLimit))
	t.catchingUp = true
	out := make(chan []tailEntry, 1)
	running.Go(func() {
		if backoff.Sleep(ctx, time.Until(t.begun.Add(subscribed))) != nil {
			return
		}
		search, cancel := context.WithTimeout(ctx, catchUpTimeout)
		defer cancel()
		found, warnings, err := s.findPast(search, t, start, limit)
		if err != nil && ctx.Err() == nil {
			s.deps.Logger.LogAttrs(ctx, slog.LevelWarn, "cannot fetch first entries of a tail", slog.Any("err", err))
		}
		if err != nil || len(warnings) > 0 || len(found) >= limit && !slices.ContainsFunc(found, func(e tailEntry) bool { return e.entry.Timestamp < t.begun.UnixNano() }) {
			t.missed(t.begun, false)
		}
		out <- found
	})
	return out
}
