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

	"logstore/internal/cpupool"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// missed records that entries may have been missed since a time. While a member is not subscribed to, the reader gets a
// dropped entry; once it is again, the entries with timestamps since then are fetched.
func (t *tail) missed(since time.Time, over bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if since.Before(t.begun) {
		since = t.begun
	}
	if !over {
		t.endIfStrict()
		t.dropLocked(t.named(), since.UnixNano())
		return
	}
	if t.missedSince.IsZero() || since.Before(t.missedSince) {
		t.missedSince = since
	}
}

// named returns the labels that the selector names.
func (t *tail) named() labels.Labels {
	b := labels.NewBuilder(labels.EmptyLabels())
	for _, m := range t.matchers {
		if m.Type == labels.MatchEqual {
			b.Set(m.Name, m.Value)
		}
	}
	return b.Labels()
}

// takeMissed returns since when entries were missed that can be fetched now. What came before the entries that are
// remembered is not: it could not be told from what was sent.
func (t *tail) takeMissed() (since time.Time, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	since = t.missedSince
	t.missedSince = time.Time{}
	if since.IsZero() {
		return since, false
	}
	if !t.olderSince.IsZero() && since.Before(t.olderSince) {
		t.dropLocked(t.named(), since.UnixNano())
		since = t.olderSince
	}
	return since, true
}

// tailFetch fetches what a tail has missed, concurrently with what it sends.
type tailFetch struct {
	tail *tail
	done sync.WaitGroup
	busy chan struct{}
}

// startFetch fetches what was missed, if there is something and none of it is under way.
func (s *Server) startFetch(ctx context.Context, f *tailFetch) {
	if f.busy == nil {
		f.busy = make(chan struct{}, 1)
	}
	select {
	case f.busy <- struct{}{}:
	default:
		return
	}
	since, ok := f.tail.takeMissed()
	if !ok {
		<-f.busy
		return
	}
	f.done.Go(func() {
		defer func() { <-f.busy }()
		if err := s.fetchMissed(ctx, f.tail, since); err != nil && ctx.Err() == nil {
			s.deps.Logger.LogAttrs(ctx, slog.LevelWarn, "cannot fetch missed entries of a tail", slog.Any("err", err))
			f.tail.missed(since, false)
		}
	})
}

// fetchMissed asks for the newest entries since a time, and lets those that did not come take their turn: as many as
// the reader's limit says. The others are named as dropped.
func (s *Server) fetchMissed(ctx context.Context, t *tail, since time.Time) error {
	query := &syntax.LogQuery{Matchers: t.stored}
	limit := max(t.request.Limit, 1)
	for _, id := range t.tenants {
		most := limit + maxDropped
		if bound := s.deps.Limits.For(id).MaxEntriesLimitPerQuery; bound > 0 {
			most = min(most, bound)
		}
		res, err := s.deps.Querier.Query(tenant.Inject(ctx, id), engine.LogRequest{
			Query: engine.Query{
				Text:  query.String(),
				Expr:  query,
				Start: since.UnixNano(),
				End:   time.Now().UnixNano() + 1,
			},
			Step:       time.Minute,
			Direction:  model.Backward,
			Limit:      most,
			Categorize: true,
		})
		if err != nil {
			return err
		}
		if slices.Contains(res.Warnings, completeness.WarnUndeleted) {
			return ErrUndeleted
		}
		if len(res.Warnings) > 0 {
			t.missed(since, false)
		}
		streams, _ := res.Value.(engine.Streams)
		if limit, err = t.showMissed(s.deps.Pool.Enter(ctx), id, streams, limit, most); err != nil {
			return err
		}
	}
	return nil
}

// showMissed lets entries that did not come take their turn, the newest ones, and names the others as dropped. most is
// how many were asked for. It returns what is left of the limit.
func (t *tail) showMissed(ctx context.Context, id string, streams engine.Streams, limit, most int) (int, error) {
	type entry struct {
		stream *tailStream
		push   wire.PushEntry
	}
	cpu := cpupool.NewSlot(ctx)
	var all []entry
	found, oldest := 0, int64(math.MaxInt64)
	for i := range streams {
		t.mu.Lock()
		of := t.streamLocked(id, &writeapi.Stream{Labels: streams[i].Labels, Text: writeapi.Text(streams[i].Labels)})
		t.mu.Unlock()
		for j := range streams[i].Entries {
			e := &streams[i].Entries[j]
			push := wire.PushEntry{Timestamp: e.Timestamp, Line: []byte(e.Line)}
			e.Metadata.Range(func(l labels.Label) { push.Metadata = append(push.Metadata, model.Pair{Name: l.Name, Value: l.Value}) })
			found, oldest = found+1, min(oldest, e.Timestamp)
			if t.pipe.MatchLine(cpu, push.Line, push.Metadata...) {
				all = append(all, entry{of, push})
			}
		}
	}
	cpu.Release()
	if err := cpu.Err(); err != nil {
		return 0, err
	}
	slices.SortStableFunc(all, func(a, b entry) int { return cmp.Compare(b.push.Timestamp, a.push.Timestamp) })
	t.mu.Lock()
	defer t.mu.Unlock()
	now, waited := time.Now(), len(t.waiting)
	for i := range all {
		e := &all[i]
		if t.repeatedLocked(e.stream.key, &e.push) {
			continue
		}
		if limit == 0 {
			t.dropLocked(e.stream.labels, e.push.Timestamp)
			continue
		}
		limit--
		t.addLocked(e.stream, &e.push, now)
	}
	slices.Reverse(t.waiting[waited:]) // Entries of one timestamp are sent in the order in which they wait.
	if found >= most {
		t.dropLocked(t.named(), oldest) // there may be more before it
	}
	return limit, nil
}
