package querier_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// totalledSource has chunks that know their totals, unless their number of entries is a multiple of seven.
type totalledSource struct{ *enginetest.Queryable }

type totalledChunk struct {
	logql.LazyChunk
	totals logql.Sizes
}

func (c totalledChunk) Sizes(kind logql.SizeKind) logql.Sizes {
	if kind == logql.Totals && c.totals.Entries%7 != 0 {
		return c.totals
	}
	return c.LazyChunk.Sizes(kind)
}

func (s totalledSource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := s.Queryable.Select(ctx, sel)
	for _, stream := range streams {
		for k, lazy := range stream.Chunks {
			c, err := lazy.Open(ctx)
			if err != nil {
				return nil, err
			}
			totals := logql.Sizes{Accuracy: logql.Exact}
			totals.Entries = c.Entries()
			totals.First, totals.Last, _ = c.Bounds()
			for i := range c.Blocks {
				totals.Bytes += int64(c.Blocks[i].Size)
			}
			stream.Chunks[k] = totalledChunk{lazy, totals}
		}
	}
	s.Opened.Store(0)
	return streams, err
}

// TestVolumesOfTotalsAgainstPlainReading has short-lived streams, with and without replicas that overlap.
func TestVolumesOfTotalsAgainstPlainReading(t *testing.T) {
	const streams = 100
	rnd := rand.New(rand.NewPCG(1, 1))
	ctx, enable := tenant.Inject(t.Context(), "t"), func(l *limits.Limits) { l.VolumeEnabled = true }
	for _, replicas := range []int{1, 2} {
		src := enginetest.New(enginetest.Options{BlockEntries: 5, ChunkEntries: 12, Replicas: replicas})
		for s := range streams {
			stream, begin := labels.FromStrings("app", fmt.Sprint(s%3), "pod", fmt.Sprint(s)), rnd.Int64N(1000)
			for i := range 1 + rnd.Int64N(30) {
				src.Add(stream, model.Entry{Timestamp: (begin + i) * second, Line: fmt.Sprint(rnd.Uint64())})
			}
		}
		plain, totalled := newQuerier(t, enable, src), newQuerier(t, enable, totalledSource{src})

		for range testshort.Rounds(30) {
			v := querier.VolumeRequest{
				Matchers: selector(t, `{app=~".+"}`),
				Interval: model.Interval{Start: rnd.Int64N(300) * second, End: (700 + rnd.Int64N(400)) * second},
				Step:     []int64{0, 7 * second, 100 * second}[rnd.IntN(3)],
			}
			want, err := plain.Volume(ctx, v)
			require.NoError(t, err)
			got, err := totalled.Volume(ctx, v)
			require.NoError(t, err)
			require.Equal(t, want, got)

			wantStats, err := plain.IndexStats(ctx, v.Matchers, v.Interval)
			require.NoError(t, err)
			gotStats, err := totalled.IndexStats(ctx, v.Matchers, v.Interval)
			require.NoError(t, err)
			require.Equal(t, wantStats, gotStats)
			if replicas == 1 {
				require.Less(t, src.Opened.Load(), gotStats.Chunks/2, "most chunks need no plan")
			}
		}
	}
}
