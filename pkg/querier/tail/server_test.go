package tail_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/leaktest"
	"logstore/pkg/deletes"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/querier"
	"logstore/pkg/querier/tail"
)

func TestMain(m *testing.M) { leaktest.Main(m) }

const second = int64(time.Second)

// perTenant has a source for each tenant. Tails only select.
type perTenant struct {
	logql.Queryable
	sources map[string]*enginetest.Queryable
}

func (p perTenant) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	id, err := tenant.ID(ctx)
	if err != nil {
		return nil, err
	}
	return p.sources[id].Select(ctx, sel)
}

// pushes passes pushes to observers.
type pushes struct {
	mu  sync.Mutex
	fns map[int]func(string, []writeapi.Stream)
	n   int
	// missed is the callback of the last observer.
	missed func(time.Time, bool)
}

func (p *pushes) observe(
	tenant string, _ []*labels.Matcher, fn func([]writeapi.Stream), missed func(time.Time, bool),
) func() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.fns == nil {
		p.fns = map[int]func(string, []writeapi.Stream){}
	}
	p.n++
	n := p.n
	p.missed = missed
	p.fns[n] = func(who string, streams []writeapi.Stream) {
		if who == tenant {
			fn(streams)
			fn(streams) // the second replica
		}
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.fns, n)
	}
}

func (p *pushes) push(id string, lbs labels.Labels, ts int64, line string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	entries := []wire.PushEntry{{Timestamp: ts, Line: []byte(line)}}
	for _, fn := range p.fns {
		fn(id, []writeapi.Stream{{Labels: lbs, Text: lbs.String(), Entries: entries}})
	}
}

// newServer returns a server over a querier of a source. change may be nil.
func newServer(
	t *testing.T, hub *pushes, change func(*limits.Limits), src logql.Queryable, peers ...string,
) *tail.Server {
	t.Helper()
	lim := limits.DefaultLimits()
	if change != nil {
		change(&lim)
	}
	overrides, err := limits.New(lim)
	require.NoError(t, err)
	cfg, logger := querier.DefaultConfig, slog.New(slog.DiscardHandler)
	cfg.MultiTenantQueries = true
	q, err := querier.New(cfg, querier.Deps{
		Sources:    []logql.Queryable{src},
		Limits:     overrides,
		Logger:     logger,
		Registerer: prometheus.NewRegistry(),
	})
	require.NoError(t, err)
	return tail.New(tail.Config{MaxDuration: time.Hour}, tail.Deps{
		Querier: q,
		Observe: hub.observe,
		Peers:   func() []string { return peers },
		Limits:  overrides,
		Logger:  logger,
	})
}

// TestTailOfTenants tails three tenants at once, one of which the query excludes.
func TestTailOfTenants(t *testing.T) {
	lbs := labels.FromStrings("app", "web")
	now := time.Now().UnixNano()
	sources := map[string]*enginetest.Queryable{}
	for _, id := range []string{"a", "b", "c"} {
		src := enginetest.New(enginetest.Options{})
		src.Add(lbs, model.Entry{Timestamp: now, Line: "past"})
		sources[id] = src
	}
	hub := &pushes{}
	server := newServer(t, hub, nil, perTenant{sources: sources})
	ctx, cancel := context.WithTimeout(tenant.Inject(t.Context(), "a|b|c"), time.Minute)
	defer cancel()
	e, err := syntax.Parse("{app=`web`, __tenant_id__!=`c`} " +
		"| line_format `{{.__tenant_id__}} {{__line__}}` | keep app")
	require.NoError(t, err)
	var got []string
	req := tail.Request{Text: e.String(), Expr: e, Start: now - second, Limit: 10}
	err = server.Tail(ctx, req, func(f *tail.Frame) error {
		for _, s := range f.Streams {
			for _, e := range s.Entries {
				got = append(got, s.Labels.String()+" "+e.Line)
			}
		}
		switch len(got) {
		case 2:
			for _, id := range []string{"a", "b", "c"} {
				hub.push(id, lbs, now+1, "live")
			}
		case 4:
			cancel()
		}
		return nil
	})
	require.ErrorIs(t, err, context.Canceled)
	require.ElementsMatch(t, []string{
		`{__tenant_id__="a", app="web"} a past`,
		`{__tenant_id__="b", app="web"} b past`,
		`{__tenant_id__="a", app="web"} a live`,
		`{__tenant_id__="b", app="web"} b live`,
	}, got)
}

// TestTail checks that past entries are sent oldest first, then live ones, each once, and that tails beyond
// max_concurrent_tail_requests are refused.
func TestTail(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	lbs := labels.FromStrings("app", "a")
	base := time.Now().Add(-time.Minute).UnixNano()
	for i := range 5 {
		src.Add(lbs, model.Entry{Timestamp: base + int64(i), Line: fmt.Sprint("past ", i)})
	}
	hub := &pushes{}
	server := newServer(t, hub, func(l *limits.Limits) { l.MaxConcurrentTailRequests = 1 }, src)
	ctx, cancel := context.WithCancel(tenant.Inject(t.Context(), "x"))
	e, err := syntax.Parse(`{app="a"} != "skip"`)
	require.NoError(t, err)
	req := tail.Request{Text: e.String(), Expr: e, Start: base, Limit: 3}
	frames := make(chan *tail.Frame, 100)
	done := make(chan error, 1)
	go func() {
		done <- server.Tail(ctx, req, func(f *tail.Frame) error { frames <- f; return nil })
	}()
	next := func() []string {
		t.Helper()
		select {
		case f := <-frames:
			var out []string
			for _, s := range f.Streams {
				for _, e := range s.Entries {
					out = append(out, e.Line)
				}
			}
			return out
		case <-time.After(time.Minute):
			t.Fatal("no frame")
			return nil
		}
	}
	require.Equal(t, []string{"past 2", "past 3", "past 4"}, next())
	require.ErrorContains(t, server.Tail(ctx, req, nil),
		"max concurrent tail requests limit exceeded, count > limit (2 > 1)")

	hub.push("other", lbs, base+10, "another tenant's")
	hub.push("x", labels.FromStrings("app", "b"), base+10, "another stream's")
	hub.push("x", lbs, base+4, "past 4")
	hub.push("x", lbs, base+10, "skip this")
	hub.push("x", lbs, base+11, "live")
	require.Equal(t, []string{"live"}, next())
	for i := range 2000 {
		hub.push("x", lbs, base+int64(20+i), "many")
	}
	total, dropped := 0, 0
	gather := func(want int) {
		t.Helper()
		for total, dropped = 0, 0; total+dropped < want; {
			select {
			case f := <-frames:
				for _, s := range f.Streams {
					total += len(s.Entries)
				}
				dropped += len(f.Dropped)
			case <-time.After(time.Minute):
				t.Fatalf("%d sent and %d dropped of %d", total, dropped, want)
			}
		}
	}
	gather(2000)
	require.Zero(t, dropped, "a reader that keeps up loses nothing")
	cancel()
	require.ErrorIs(t, <-done, context.Canceled)
}

// TestTailMissed loses the pushes of a member for a time. The reader is notified. Once they can be queried, it gets the
// newest missed entries up to its limit, and the timestamps of the others.
func TestTailMissed(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	lbs := labels.FromStrings("app", "a")
	hub := &pushes{}
	server := newServer(t, hub, nil, src)
	ctx, cancel := context.WithCancel(tenant.Inject(t.Context(), "x"))
	defer cancel()
	e, err := syntax.Parse(`{app="a"} != "skip" | line_format "<{{__line__}}>"`)
	require.NoError(t, err)
	begin := time.Now()
	frames, done := make(chan *tail.Frame, 100), make(chan error, 1)
	go func() {
		req := tail.Request{Text: e.String(), Expr: e, Start: begin.UnixNano(), Limit: 3}
		done <- server.Tail(ctx, req, func(f *tail.Frame) error { frames <- f; return nil })
	}()
	next := func() (lines []string, dropped []tail.DroppedEntry) {
		t.Helper()
		select {
		case f := <-frames:
			for _, s := range f.Streams {
				for _, e := range s.Entries {
					lines = append(lines, e.Line)
				}
			}
			return lines, f.Dropped
		case <-time.After(time.Minute):
			t.Fatal("no frame")
			return nil, nil
		}
	}
	require.Eventually(t, func() bool {
		hub.mu.Lock()
		defer hub.mu.Unlock()
		return hub.missed != nil
	}, time.Minute, time.Millisecond)
	hub.missed(time.Now(), false)
	lines, dropped := next()
	require.Empty(t, lines)
	require.Len(t, dropped, 1)
	require.Equal(t, lbs, dropped[0].Labels, "those that the selector names")

	now := time.Now().UnixNano()
	for i := range 6 {
		src.Add(lbs, model.Entry{Timestamp: now + int64(i), Line: fmt.Sprint(i)})
	}
	src.Add(lbs, model.Entry{Timestamp: now + 6, Line: "skip"})
	hub.push("x", lbs, now+4, "4") // another member has stored it as well
	lines, _ = next()
	require.Equal(t, []string{"<4>"}, lines)
	hub.missed(begin, true)
	lines, dropped = next()
	require.Equal(t, []string{"<2>", "<3>", "<5>"}, lines)
	require.Len(t, dropped, 2)
	require.Equal(t, now+1, dropped[0].Timestamp)
	hub.push("x", lbs, now+5, "5")
	hub.push("x", lbs, now+9, "9")
	lines, dropped = next()
	require.Equal(t, []string{"<9>"}, lines)
	require.Empty(t, dropped)
	cancel()
	require.ErrorIs(t, <-done, context.Canceled)
}

// TestTailSlowReader checks that a reader for which too many entries are queued gets a list of those that it missed.
func TestTailSlowReader(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	lbs := labels.FromStrings("app", "a")
	now := time.Now().UnixNano()
	src.Add(lbs, model.Entry{Timestamp: now - 1e9, Line: "past"})
	hub := &pushes{}
	server := newServer(t, hub, nil, src)
	ctx, cancel := context.WithCancel(tenant.Inject(t.Context(), "x"))
	defer cancel()
	e, err := syntax.Parse(`{app="a"}`)
	require.NoError(t, err)
	release := make(chan struct{})
	first := true
	total, dropped := 0, 0
	const pushed = 20
	req := tail.Request{Text: e.String(), Expr: e, Start: now - 1e10, Limit: 3}
	_ = server.Tail(ctx, req, func(f *tail.Frame) error {
		if first {
			first = false
			go func() {
				for i := range pushed {
					hub.push("x", lbs, now+int64(i), strings.Repeat("z", 1<<20))
				}
				close(release)
			}()
			<-release
			return nil
		}
		for _, s := range f.Streams {
			total += len(s.Entries)
		}
		if dropped += len(f.Dropped); total+dropped == pushed {
			cancel()
		}
		return nil
	})
	require.Equal(t, pushed, total+dropped)
	require.InDelta(t, 7, total, 1)
}

func TestLookbackHidesLatePushesFromTails(t *testing.T) {
	stream, now := labels.FromStrings("app", "a"), time.Now()
	src, hub := enginetest.New(enginetest.Options{}), &pushes{}
	src.Add(stream, model.Entry{Timestamp: now.UnixNano(), Line: "past"})
	server := newServer(t, hub, func(l *limits.Limits) { l.MaxQueryLookback = time.Hour }, src)
	ctx, cancel := context.WithCancel(tenant.Inject(t.Context(), "t"))
	defer cancel()
	var got []string
	e, err := syntax.Parse(`{app="a"}`)
	require.NoError(t, err)
	req := tail.Request{Expr: e, Start: now.UnixNano(), Limit: 10}
	err = server.Tail(ctx, req, func(f *tail.Frame) error {
		for _, e := range f.Streams[0].Entries {
			if got = append(got, e.Line); e.Line == "past" {
				hub.push("t", stream, now.Add(-2*time.Hour).UnixNano(), "too old")
				hub.push("t", stream, now.UnixNano()+1, "live")
			} else if e.Line == "live" {
				cancel()
			}
		}
		return nil
	})
	require.ErrorIs(t, err, context.Canceled)
	require.Equal(t, []string{"past", "live"}, got)
}

// TestUnreadDeletes checks that tails are refused if the delete requests cannot be read, since they have no warnings.
func TestUnreadDeletes(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	src.Add(labels.FromStrings("app", "a"), model.Entry{Line: "old"})
	unread := func(string) deletes.Filters { return deletes.Filters{Unread: true} }
	server := newServer(t, &pushes{}, nil, deletes.QueryFilter(src, unread))
	ctx := tenant.Inject(t.Context(), "x")
	e, err := syntax.Parse(`{app="a"}`)
	require.NoError(t, err)
	req := tail.Request{Expr: e, Start: time.Now().Add(-time.Minute).UnixNano(), Limit: 1}
	require.ErrorIs(t, server.Tail(ctx, req, nil), tail.ErrUndeleted)
}
