package querier_test

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/format/chunk"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/querier"
	"logstore/pkg/querier/tail"
)

// hangingSource signals each call on a channel and blocks until the context ends.
type hangingSource struct {
	logql.Queryable
	asked chan struct{}
}

func (s hangingSource) hang(ctx context.Context) error {
	select {
	case s.asked <- struct{}{}:
		<-ctx.Done()
	case <-ctx.Done(): // the test no longer receives
	}
	return ctx.Err()
}

func (s hangingSource) Select(ctx context.Context, _ logql.Selection) ([]logql.Stream, error) {
	return nil, s.hang(ctx)
}

func (s hangingSource) LabelNames(ctx context.Context, _ logql.Selection) ([]string, error) {
	return nil, s.hang(ctx)
}

func (s hangingSource) Series(ctx context.Context, _ logql.Selection) ([]labels.Labels, error) {
	return nil, s.hang(ctx)
}

// TestRunningOnAllMembers runs each kind of request on two members, then lists and stops them through one of them.
func TestRunningOnAllMembers(t *testing.T) {
	asked := make(chan struct{})
	members := make([]*front, 2)
	for i := range members {
		members[i] = newFront(t, nil)
		members[i].use(t, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) {
			d.Caches = querier.Caches{}
			d.Others = func(ctx context.Context, req []byte) [][]byte {
				answer, err := members[1-i].q.ServeRunning(ctx, req)
				if err != nil {
					return nil
				}
				return [][]byte{answer}
			}
		}, hangingSource{asked: asked})
	}
	ctx := querier.WithTags(querier.WithSource(ofTenant(t), "logvolhist"), "Source=logvolhist,Request=7")
	other := tenant.Inject(t.Context(), "u")
	span := model.Interval{Start: members[0].now.UnixNano() - 3600*second, End: members[0].now.UnixNano()}
	for kind, ask := range map[string]func(q *querier.Querier) error{
		"limited": func(q *querier.Querier) error {
			_, err := q.Query(ctx, params(t, `{app="a"}`, span.Start, span.End).Request())
			return err
		},
		"labels": func(q *querier.Querier) error {
			_, err := q.LabelNames(ctx, querier.LabelRequest{Matchers: selector(t, `{app="a"}`), Interval: span})
			return err
		},
		"series": func(q *querier.Querier) error {
			_, err := q.Series(ctx, [][]*labels.Matcher{selector(t, `{app="a"}`)}, span)
			return err
		},
		"stats": func(q *querier.Querier) error {
			_, err := q.IndexStats(ctx, selector(t, `{app="a"}`), span)
			return err
		},
		"volume": func(q *querier.Querier) error {
			_, err := q.Volume(ctx, querier.VolumeRequest{Matchers: selector(t, `{app="a"}`), Interval: span})
			return err
		},
		"tail": func(q *querier.Querier) error {
			p := params(t, `{app="a"}`, 0, 0)
			overrides, err := limits.New(limits.DefaultLimits())
			if err != nil {
				return err
			}
			noPushes := func(string, []*labels.Matcher, func([]writeapi.Stream), func(time.Time, bool)) func() {
				return func() {}
			}
			tails := tail.New(tail.Config{}, tail.Deps{Querier: q, Observe: noPushes, Limits: overrides, Logger: discard})
			return tails.Tail(ctx, tail.Request{Text: p.Text, Expr: p.Expr, Start: span.Start, Limit: 10}, func(*tail.Frame) error { return nil })
		},
	} {
		t.Run(kind, func(t *testing.T) {
			var wg sync.WaitGroup
			errs := make([]error, len(members))
			for i, m := range members {
				wg.Go(func() { errs[i] = ask(m.q) })
				<-asked
			}
			var ids []string
			for _, m := range members {
				list, err := m.q.Running(ctx)
				require.NoError(t, err)
				ids = ids[:0]
				for _, r := range list {
					if r.Type == kind {
						ids = append(ids, r.ID)
					}
					require.Equal(t, `{app="a"}`, r.Query)
					require.Equal(t, "t", r.Tenant)
					require.Equal(t, "logvolhist", r.Source)
					require.Equal(t, "Source=logvolhist,Request=7", r.Tags)
					require.Equal(t, time.Unix(0, span.Start).UTC(), r.Start)
				}
				require.Len(t, ids, len(members))
			}
			require.NotEqual(t, ids[0], ids[1])
			// Both processes count alike: only the prefix of an ID tells them apart.
			require.Equal(t, ids[0][strings.Index(ids[0], "-"):], ids[1][strings.Index(ids[1], "-"):])

			list, err := members[0].q.Running(other)
			require.NoError(t, err)
			require.Empty(t, list, "nobody sees what others ask")
			stop := func(ctx context.Context, id string) bool {
				stopped, err := members[0].q.Stop(ctx, id)
				require.NoError(t, err)
				return stopped
			}
			require.False(t, stop(other, ids[0]))
			require.False(t, stop(ctx, "1"))
			for _, id := range ids {
				require.True(t, stop(ctx, id))
			}
			wg.Wait()
			for _, err := range errs {
				require.ErrorIs(t, err, querier.ErrStopped)
			}
			list, err = members[0].q.Running(ctx)
			require.NoError(t, err)
			require.Empty(t, list)
		})
	}
}

// TestQueuedRequestsSaySo checks that a volume request that waits for a running query is listed as queued.
func TestQueuedRequestsSaySo(t *testing.T) {
	asked := make(chan struct{})
	f := newFront(t, nil)
	f.use(t, func(_ *limits.Limits, cfg *querier.Config, d *querier.Deps) {
		// So little memory allows no run beyond max_concurrent.
		d.Caches, d.Memory, cfg.MaxConcurrent = querier.Caches{}, membudget.New(16<<20, 16<<20), 1
	}, hangingSource{asked: asked})
	ctx, cancel := context.WithCancel(ofTenant(t))
	span := model.Interval{Start: f.now.UnixNano() - 3600*second, End: f.now.UnixNano()}
	var wg sync.WaitGroup
	wg.Go(func() { _, _ = f.q.Query(ctx, params(t, `{app="a"}`, span.Start, span.End).Request()) })
	<-asked
	wg.Go(func() {
		_, _ = f.q.Volume(ctx, querier.VolumeRequest{Matchers: selector(t, `{app="a"}`), Interval: span})
	})
	var queued []string
	require.Eventually(t, func() bool {
		answer, err := f.q.ServeRunning(ctx, nil)
		require.NoError(t, err)
		var list []querier.Running
		require.NoError(t, json.Unmarshal(answer, &list))
		queued = nil
		for _, r := range list {
			if r.Queued {
				queued = append(queued, r.Type)
			}
		}
		return len(list) == 2 && len(queued) > 0
	}, time.Minute, time.Millisecond)
	require.Equal(t, []string{"volume"}, queued)
	cancel()
	wg.Wait()
}

// lateSource has a last stream whose chunk blocks in Open until the context ends.
type lateSource struct{ logql.Queryable }

type lateChunk struct{ logql.LazyChunk }

func (p lateChunk) Open(ctx context.Context) (*chunk.Chunk, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (s lateSource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := bare(s).Select(ctx, sel)
	slices.SortFunc(streams, func(a, b logql.Stream) int { return labels.Compare(a.Labels, b.Labels) })
	if last := len(streams) - 1; last >= 0 {
		streams[last].Chunks[0] = lateChunk{streams[last].Chunks[0]}
	}
	return streams, err
}

// TestRunningSaysWhatWasRead lists a query that has read one stream and waits for the other.
func TestRunningSaysWhatWasRead(t *testing.T) {
	f := newFront(t, nil)
	for i := range int64(10_000) { // small blocks are read many at a time
		f.src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: f.now.UnixNano() - second - i, Line: "a line"})
	}
	f.src.Add(labels.FromStrings("app", "b"), model.Entry{Timestamp: f.now.UnixNano() - second, Line: "a line"})
	f.use(t, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) { d.Caches = querier.Caches{} }, lateSource{f.src})
	for _, text := range []string{`{app=~".+"} |= "x"`, `count_over_time({app=~".+"} |= "x" [1m])`} {
		ctx, cancel := context.WithCancel(ofTenant(t))
		var wg sync.WaitGroup
		wg.Go(func() { _, _ = f.q.Query(ctx, params(t, text, f.now.UnixNano()-60*second, f.now.UnixNano()).Request()) })
		require.Eventually(t, func() bool {
			list, err := f.q.Running(ctx)
			require.NoError(t, err)
			return len(list) == 1 && list[0].BytesRead > 0
		}, time.Minute, time.Millisecond, text)
		cancel()
		wg.Wait()
	}
}
