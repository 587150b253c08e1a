package querier_test

import (
	"context"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/cache/dataversion"
	"logstore/pkg/deletes"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/querier"
)

// world is a querier with caches and what changes around it: logs of two tenants, delete requests, and a second
// ingester that joins and leaves. The entries that this one stored remain.
type world struct {
	*front
	logs map[string]*enginetest.Queryable
	// here are the delete requests as this member has read them, there as the others have.
	here, there *deletes.Store
	visitor     *dataversion.WriteCounters
	// crew are the other members that run parts of queries; nil: there are none.
	crew *crew
	// uncached is a querier without caches.
	uncached *querier.Querier
	requests [][2]string // tenant and id
}

// tenantLogs has the logs of each tenant.
type tenantLogs struct {
	logql.Queryable
	of map[string]*enginetest.Queryable
}

// Select implements logql.Queryable.
func (l tenantLogs) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	id, err := tenant.ID(ctx)
	if err != nil {
		return nil, err
	}
	return l.of[id].Select(ctx, sel)
}

// LabelNames implements logql.Queryable.
func (l tenantLogs) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	id, err := tenant.ID(ctx)
	if err != nil {
		return nil, err
	}
	return l.of[id].LabelNames(ctx, sel)
}

// Series implements logql.Queryable.
func (l tenantLogs) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	id, err := tenant.ID(ctx)
	if err != nil {
		return nil, err
	}
	return l.of[id].Series(ctx, sel)
}

// newWorld returns a world with a number of other members that run parts.
func newWorld(t testing.TB, members int, change func(*limits.Limits, *querier.Config, *querier.Deps)) *world {
	t.Helper()
	w := &world{front: newFront(t, nil)}
	w.logs = map[string]*enginetest.Queryable{"t": w.src, "u": enginetest.New(halfDescribed)}
	w.use(t, func(l *limits.Limits, c *querier.Config, d *querier.Deps) {
		c.MultiTenantQueries = true
		d.Changes = func(_ context.Context, id string, span model.Interval) ([]dataversion.State, error) {
			states := []dataversion.State{w.log.State(id, span)}
			if w.visitor != nil {
				states = append(states, w.visitor.State(id, span))
			}
			return states, nil
		}
		d.Generation = func(id string) string { return w.here.Generation(id) }
		if members > 0 {
			theirs := w.seen(func(id string) deletes.Filters { return w.there.Filters(id) })
			w.crew = newCrewThat(t, members, theirs, func(d *querier.Deps) {
				d.Generation = func(id string) string { return w.there.Generation(id) }
			})
			d.Peers = w.crew.peers(theirs)
			d.Peers.Shares = sharesOver(theirs)
		}
		if change != nil {
			change(l, c, d)
		}
	}, w.seen(func(id string) deletes.Filters { return w.here.Filters(id) }))
	bucket := objstoretest.NewMemory()
	for _, s := range []**deletes.Store{&w.here, &w.there} {
		cfg := deletes.DefaultConfig
		cfg.Directory = t.TempDir()
		var err error
		*s, err = deletes.New(cfg, deletes.Deps{Bucket: bucket, Limits: w.limits, Now: func() time.Time { return w.now }})
		require.NoError(t, err)
	}
	cfg := querier.DefaultConfig
	cfg.MultiTenantQueries, cfg.AlignStep = true, w.q.Config().AlignStep
	var err error
	w.uncached, err = querier.New(cfg, querier.Deps{
		Sources: []logql.Queryable{bare{w.seen(w.here.Filters)}}, Limits: w.limits, Logger: discard, Registerer: prometheus.NewRegistry(),
		Now: func() time.Time { return w.now },
	})
	require.NoError(t, err)
	return w
}

// seen returns the logs of all tenants without those that the filters delete.
func (w *world) seen(filters func(string) deletes.Filters) logql.Queryable {
	return deletes.QueryFilter(tenantLogs{of: w.logs}, filters)
}

// write stores an entry, and counts it on one of the ingesters.
func (w *world) write(rnd *rand.Rand, id, app string, ts int64, line string) {
	w.logs[id].Add(labels.FromStrings("app", app), model.Entry{Timestamp: ts, Line: line})
	w.taker(rnd).RecordWrite(id, ts, ts)
}

func (w *world) taker(rnd *rand.Rand) *dataversion.WriteCounters {
	if w.visitor != nil && rnd.IntN(2) == 0 {
		return w.visitor
	}
	return w.log
}

// turn makes a random change: the second ingester joins or leaves, or a delete request is added, canceled or read.
func (w *world) turn(t testing.TB, rnd *rand.Rand, begin int64) {
	t.Helper()
	switch rnd.IntN(6) {
	case 0:
		if w.visitor == nil {
			w.visitor = dataversion.NewWriteCounters()
			return
		}
		w.visitor = nil
		w.log.Renew() // as the ring does
	case 1, 2:
		member := []*deletes.Store{w.here, w.there}[rnd.IntN(2)]
		start := begin + rnd.Int64N(w.now.UnixNano()-begin)
		end := min(start+1+rnd.Int64N(int64(time.Hour)), w.now.UnixNano())
		p := deletes.Params{Query: []string{`{app="a"}`, `{app=~".+"} |= "7"`, `{app="b"} | logfmt | n < 300`}[rnd.IntN(3)], Start: start, End: end}
		if start >= end {
			return
		}
		id := []string{"t", "u"}[rnd.IntN(2)]
		request, err := member.Add(t.Context(), id, p)
		require.NoError(t, err)
		w.requests = append(w.requests, [2]string{id, request})
	case 3:
		if len(w.requests) == 0 {
			return
		}
		i := rnd.IntN(len(w.requests))
		require.NoError(t, w.there.Cancel(t.Context(), w.requests[i][0], w.requests[i][1], true))
		w.requests = append(w.requests[:i], w.requests[i+1:]...)
	default: // a member reads the delete requests of others
		require.NoError(t, []*deletes.Store{w.here, w.there}[rnd.IntN(2)].Refresh(t.Context()))
	}
}

// compare requires the result of the bare engine for one tenant, and that of the querier without caches for two.
func (w *world) compare(t testing.TB, ids string, p difftest.Params) {
	t.Helper()
	ctx := tenant.Inject(t.Context(), ids)
	plain := p
	if w.aligned(&plain) {
		return
	}
	want, err := w.uncached.Query(ctx, p.Request())
	if !strings.Contains(ids, "|") {
		want, err = new(engine.Engine).Run(ctx, bare{w.seen(w.here.Filters)}, plain.Request(), engine.Limits{})
	}
	require.NoError(t, err)
	got, err := w.q.Query(ctx, p.Request())
	require.NoError(t, err)
	if diff := sameValue(want.Value, got.Value); diff != "" {
		t.Fatalf("%s: %s from %d to %d step %s instant %v limit %d: %s", ids, p.Text, p.Start, p.End, p.Step, p.Instant, p.Limit, diff)
	}
}

// anyTenants returns one tenant, the first one most often, or both.
func anyTenants(rnd *rand.Rand) string {
	return strings.Fields("t t t u u t|u")[rnd.IntN(6)]
}
