package querier_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/querier"
)

const (
	oneDay   = 24 * time.Hour
	slowDays = 20
)

// tardySource takes a second for each chunk, and serves one chunk at a time.
type tardySource struct {
	logql.Queryable
	turn   chan struct{}
	opened atomic.Int64
	// lacking makes each lookup report a missing member.
	lacking atomic.Bool
}

type tardyChunk struct {
	logql.LazyChunk
	source *tardySource
}

func (s *tardySource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	if fetches := logql.FetchStatsOf(ctx); fetches != nil && s.lacking.Load() {
		fetches.Missing.Add(1)
	}
	streams, err := bare{s.Queryable}.Select(ctx, sel)
	for i := range streams {
		for k, c := range streams[i].Chunks {
			streams[i].Chunks[k] = tardyChunk{c, s}
		}
	}
	return streams, err
}

func (c tardyChunk) Open(ctx context.Context) (*chunk.Chunk, error) {
	select {
	case c.source.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	defer func() { <-c.source.turn }()
	select {
	case <-time.After(time.Second):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	c.source.opened.Add(1)
	return c.LazyChunk.Open(ctx)
}

// slowFront returns a querier over 20 days of two streams, with one chunk for each stream and day. Reading them all
// takes 40 seconds. It must be called in a bubble of synctest.
func slowFront(t *testing.T, members int, change func(*limits.Limits)) (*front, *tardySource) {
	f := newFront(t, nil)
	f.now = time.Now()
	f.src = enginetest.New(enginetest.Options{BlockEntries: 10, ChunkEntries: 10})
	for i := range slowDays * 10 {
		at := f.now.Add(time.Duration(i/10-slowDays-1)*oneDay + time.Duration(1+i%10*2)*time.Hour)
		f.add("a", at.UnixNano(), fmt.Sprint("n=", i))
		f.add("b", at.UnixNano(), fmt.Sprint("n=", i%7))
	}
	src := &tardySource{Queryable: f.src, turn: make(chan struct{}, 1)}
	f.use(t, func(l *limits.Limits, c *querier.Config, d *querier.Deps) {
		l.QueryTimeout, c.MaxFetches, d.Now = 15500*time.Millisecond, 1, time.Now
		if members > 0 {
			d.Peers = newCrew(t, members, src).peers(f.src)
			d.Peers.Excused = func() bool { return true }
		}
		if change != nil {
			change(l)
		}
	}, src)
	return f, src
}

// slowQuery returns a query over the days of slowFront. Without a step it is an instant query.
func (f *front) slowQuery(t *testing.T, text string, step time.Duration) difftest.Params {
	p := f.paramsOf(t, text, (slowDays+1)*oneDay, oneDay)
	p.Step = step
	if step == 0 {
		p.Start, p.Instant = p.End, true
	}
	return p
}

func TestInterruptedQueriesKeepTheirWork(t *testing.T) {
	const hourly = `sum by (app) (count_over_time({app=~".+"} |= "n" [1h]))`
	for name, c := range map[string]struct {
		text      string
		step      time.Duration
		members   int
		shards    bool
		abandoned bool
		// advice is a part of the first error.
		advice string
	}{
		"range":         {text: hourly, step: time.Hour, advice: "is cached"},
		"steps of days": {text: `count_over_time({app=~".+"} |= "n" [1d])`, step: oneDay, advice: "is cached"},
		"instant":       {text: `sum(count_over_time({app=~".+"} |= "n" [20d]))`, advice: "is cached"},
		"ratio": {
			text:   `sum(rate({app="a"} |= "n" [1d])) / sum(rate({app="b"} |= "n" [1d]))`,
			step:   oneDay,
			advice: "is cached",
		},
		"abandoned":         {text: hourly, step: time.Hour, abandoned: true, advice: "context"},
		"on another member": {text: hourly, step: 2 * time.Hour, members: 2, advice: "day by day"},
		"in shards":         {text: hourly, step: time.Hour, members: 2, shards: true, advice: "retry"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, _ := slowFront(t, c.members, func(l *limits.Limits) {
					if c.shards {
						l.TSDBMaxBytesPerShard = 4 << 20
					}
					if c.abandoned {
						l.QueryTimeout = time.Hour
					}
				})
				p := f.slowQuery(t, c.text, c.step)
				ask := func() (engine.Result, error) {
					ctx, cancel := context.WithTimeout(ofTenant(t), 16500*time.Millisecond)
					defer cancel()
					return f.q.Query(ctx, p.Request())
				}

				res, err := ask()
				require.ErrorContains(t, err, c.advice)
				for attempt := 2; err != nil; attempt++ {
					require.LessOrEqual(t, attempt, 6, "%v", err)
					res, err = ask()
				}
				require.Empty(t, sameValue(f.plain(t, p), res.Value))
			})
		})
	}
}

// TestTimeoutPromisesNothingInVain has interrupted queries whose finished runs must not or cannot be cached.
func TestTimeoutPromisesNothingInVain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, src := slowFront(t, 0, nil)
		src.lacking.Store(true)
		p := f.slowQuery(t, `sum(count_over_time({app=~".+"} |= "n" [1h]))`, time.Hour)
		whole := f.slowQuery(t, `quantile_over_time(0.5, {app=~".+"} | logfmt | unwrap n [20d])`, 0)
		for _, p := range []difftest.Params{p, p, p, p, whole} {
			_, err := f.q.Query(ofTenant(t), p.Request())
			require.EqualError(t, err, "query timed out after 15.5s (limit query_timeout)")
		}
	})
}

// TestCheckpointsChangeNoResult compares queries that end at many checkpoints with the engine alone.
func TestCheckpointsChangeNoResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rnd := rand.New(rand.NewPCG(5, 86))
		f, _ := slowFront(t, 0, func(l *limits.Limits) { l.QueryTimeout = 0 })
		for range 30 { // These chunks span days and overlap others.
			at := f.now.Add(-oneDay - time.Duration(rnd.IntN(slowDays*24))*time.Hour)
			f.add("c", at.UnixNano(), "n=3")
		}
		for _, text := range []string{
			`count_over_time({app=~"a|b"} |= "n" [%s])`,
			`sum(rate({app=~".+"} |= "n" [%s] offset 5h))`,
			`absent_over_time({app="b"} |= "n=3" [%s])`,
			`topk(1, sum_over_time({app=~"a|b"} | logfmt | unwrap n [%s]))`,
			`count_over_time({app="none"} [%[1]s]) or count_over_time({app="a"} |= "1" [%[1]s]) or vector(2)`,
			`sum(count_over_time({app="a"} |= "1" [%[1]s])) / sum(rate({app="b"} |= "1" [%[1]s] offset -3h))`,
		} {
			for step, window := range map[time.Duration]string{time.Hour: "7h", 3 * time.Hour: "1h", oneDay: "1d"} {
				p := f.slowQuery(t, fmt.Sprintf(text, window), step)
				res := f.query(t, p)
				require.Empty(t, sameValue(f.plain(t, p), res.Value), p.Text)
				require.Greater(t, res.Stats.Subqueries, int64(2), p.Text)
				require.Empty(t, sameValue(res.Value, f.query(t, p).Value), p.Text)
			}
		}
	})
}
