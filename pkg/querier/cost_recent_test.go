package querier_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// recentSource has chunks that tell a size, as those in memory do.
type recentSource struct {
	logql.Queryable
	size int
}

type recentChunk struct {
	logql.LazyChunk
	size int
}

func (c recentChunk) Sizes(kind logql.SizeKind) logql.Sizes {
	if kind == logql.MemorySize {
		return logql.Sizes{Bytes: int64(c.size), Accuracy: logql.Estimated}
	}
	return c.LazyChunk.Sizes(kind)
}

func (s recentSource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := s.Queryable.Select(ctx, sel)
	for _, stream := range streams {
		for k, c := range stream.Chunks {
			stream.Chunks[k] = recentChunk{c, s.size}
		}
	}
	return streams, err
}

func TestTheFirstQueryOfSmallRecentChunksIsNotSplit(t *testing.T) {
	for size, split := range map[int]bool{1 << 10: false, 1 << 20: true} {
		f := newFront(t, nil)
		members := newCrew(t, 2, f.src)
		f.use(t, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) {
			d.Peers = members.peers(nil)
			d.Peers.Recent = recentSource{f.src, size}
		}, f.src)
		for i := range 200 {
			f.src.Add(labels.FromStrings("app", fmt.Sprint(i)), model.Entry{Timestamp: f.now.UnixNano() - 1, Line: "x"})
		}

		e, err := syntax.Parse(`sum(count_over_time({app=~".+"} |= "x" [1m]))`)
		require.NoError(t, err)
		now := f.now.UnixNano()
		res := f.query(t, difftest.Params{Expr: e, Start: now, End: now + int64(time.Minute), Step: time.Minute})
		require.Equal(t, split, res.Stats.Shards > 1, "chunks of %d bytes", size)
	}
}

// TestAReaderEstimatesFromTheSizesOfAWriter lets a member without lines decide on shards by the sizes alone.
func TestAReaderEstimatesFromTheSizesOfAWriter(t *testing.T) {
	for _, tc := range []struct {
		tenants string
		bytes   int64
		err     error
		split   bool
	}{
		{tenants: "t", bytes: 1 << 20},
		{tenants: "t", bytes: 200 << 20, split: true},
		{tenants: "t", bytes: 200 << 20, err: errors.New("the writer is gone")},
		{tenants: "t", bytes: 20 << 20},
		{tenants: "t|u|v|w", bytes: 20 << 20, split: true},
	} {
		f := newFront(t, nil)
		members := newCrew(t, 2, f.src)
		f.use(t, func(_ *limits.Limits, cfg *querier.Config, d *querier.Deps) {
			cfg.MultiTenantQueries = true
			d.Peers = members.peers(nil)
			d.Peers.Writers = func() int { return 1 }
			d.Peers.WriterSize = func(context.Context, logql.Selection) (int, int64, error) {
				return 200, tc.bytes, tc.err
			}
		}, f.src)

		req := engine.MetricRequest{Instant: true}
		req.Text, req.Start, req.End = `sum(count_over_time({app="a"} |= "x" [1h]))`, f.now.UnixNano(), f.now.UnixNano()
		require.NoError(t, req.Parse())
		res, err := f.q.Query(tenant.Inject(t.Context(), tc.tenants), req)
		require.NoError(t, err)
		require.Equal(t, tc.split, res.Stats.Shards > 1, "%+v", tc)
	}
}
