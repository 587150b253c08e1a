package querier_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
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

func (c recentChunk) Size() int { return c.size }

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
