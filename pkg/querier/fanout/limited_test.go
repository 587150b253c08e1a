package fanout

import (
	"context"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model/tenant"
)

// counted is a source of a number of streams with a number of chunks each.
type counted struct {
	logql.Queryable
	streams, chunks int
}

func (c counted) Select(context.Context, logql.Selection) ([]logql.Stream, error) {
	out := make([]logql.Stream, c.streams)
	for i := range out {
		out[i].Chunks = make([]logql.LazyChunk, c.chunks)
	}
	return out, nil
}

func (c counted) Series(context.Context, logql.Selection) ([]labels.Labels, error) {
	return make([]labels.Labels, c.streams), nil
}

// TestBounded checks that a lookup that finds more streams or chunks than the tenant's limits allow fails with the name
// of the limit, as a bad query, and that other tenants are not affected.
func TestBounded(t *testing.T) {
	lim, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	l := limits.DefaultLimits()
	l.CardinalityLimit, l.MaxChunksPerQuery = 3, 10
	require.NoError(t, lim.Set("small", l))
	small, other := tenant.Inject(t.Context(), "small"), tenant.Inject(t.Context(), "other")
	look := func(ctx context.Context, streams, chunks int) error {
		_, err := Limited(counted{streams: streams, chunks: chunks}, lim).Select(ctx, logql.Selection{})
		return err
	}
	require.NoError(t, look(small, 3, 3))
	err = look(small, 4, 1)
	require.ErrorIs(t, err, engine.ErrCardinality)
	require.ErrorContains(t, err, "cardinality limit exceeded: the selector matches 4 streams, more than the limit of 3")
	require.True(t, engine.IsBadQuery(err))
	err = look(small, 3, 4)
	require.ErrorIs(t, err, engine.ErrMaxChunks)
	require.ErrorContains(t, err, "12 > 10")
	require.ErrorIs(t, engine.NamedError(engine.ErrorName(err), err.Error()), engine.ErrMaxChunks, "among members, too")
	require.NoError(t, look(other, 4, 40))

	series := func(ctx context.Context, streams int) error {
		_, err := Limited(counted{streams: streams}, lim).Series(ctx, logql.Selection{})
		return err
	}
	require.NoError(t, series(small, 3))
	require.ErrorIs(t, series(small, 4), engine.ErrCardinality)
	require.NoError(t, series(other, 4))
}
