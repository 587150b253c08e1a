package fanout

import (
	"cmp"
	"context"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/mapped"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model/tenant"
)

// limited is a Queryable whose results of one lookup are bounded by the tenant's limits.
type limited struct {
	logql.Queryable
	limits *limits.Overrides
}

// Limited checks the lookups of a source against cardinality_limit and max_chunks_per_query of the context's tenant. A
// part of a query, by time and shard, is one lookup. Of a search only the streams and chunks count that may match.
func Limited(src logql.Queryable, lim *limits.Overrides) logql.Queryable { return limited{src, lim} }

// Select implements logql.Queryable.
func (b limited) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := b.Queryable.Select(ctx, sel)
	if err != nil {
		return nil, err
	}
	chunks := 0
	for i := range streams {
		chunks += len(streams[i].Chunks)
	}
	exceeded := b.check(ctx, len(streams), chunks)
	if exceeded == nil {
		return streams, nil
	}

	filter, err := pipeline.NewBlockFilter(sel.Stages)
	if filter == nil || err != nil {
		return nil, cmp.Or(err, exceeded)
	}
	var pins mapped.Pins
	defer pins.Release()
	s := &sifter{
		filter:  filter,
		planner: blockplan.New(blockplan.Needs{Pins: &pins, First: sel.Interval.Start, Last: sel.Interval.End - 1}),
		check:   func(streams, chunks int) error { return b.check(ctx, streams, chunks) },
	}
	return s.sift(ctx, streams)
}

// Series implements logql.Queryable.
func (b limited) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	series, err := b.Queryable.Series(ctx, sel)
	if err != nil {
		return nil, err
	}
	return series, b.check(ctx, len(series), 0)
}

func (b limited) check(ctx context.Context, streams, chunks int) error {
	id, err := tenant.ID(ctx)
	if err != nil {
		return err
	}
	lim := b.limits.For(id)
	if n := lim.CardinalityLimit; n > 0 && streams > n {
		return engine.CardinalityError(streams, n)
	}
	if n := lim.MaxChunksPerQuery; n > 0 && chunks > n {
		return engine.ChunksError(chunks, n)
	}
	return nil
}
