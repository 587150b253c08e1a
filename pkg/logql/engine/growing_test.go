package engine_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
)

// grownChunk has more entries than when it was selected: its bounds are the old ones.
type grownChunk struct {
	logql.LazyChunk
	first, last int64
}

func (g grownChunk) Bounds() (first, last int64) { return g.first, g.last }

// withGrown has the chunks of both sources in one stream.
type withGrown struct {
	logql.Queryable
	grown       logql.Queryable
	first, last int64
}

func (j withGrown) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	out, err := j.Queryable.Select(ctx, sel)
	if err != nil {
		return nil, err
	}
	more, err := j.grown.Select(ctx, sel)
	if err != nil {
		return nil, err
	}
	for _, p := range more[0].Chunks {
		out[0].Chunks = append(out[0].Chunks, grownChunk{p, j.first, j.last})
	}
	return out, nil
}

// TestGrowingChunks counts lines of a stream with a complete chunk, and one that gets the same lines after it was
// selected and before it is read, as on a member that receives replicas. Each line counts once.
func TestGrowingChunks(t *testing.T) {
	stream := labels.FromStrings("app", "a")
	for _, live := range []bool{false, true} {
		whole, grown := enginetest.New(enginetest.Options{}), enginetest.New(enginetest.Options{Live: live})
		for i := range 10 {
			e := model.Entry{Timestamp: int64(i+1) * 1e9, Line: fmt.Sprintf("line %d", i)}
			if i < 5 {
				whole.Add(stream, e)
			}
			grown.Add(stream, e)
		}
		src := withGrown{whole, grown, 6e9, 10e9}
		for _, query := range []string{`sum(count_over_time({app="a"}[20s]))`, `sum(count_over_time({app="a"} |= "line"[20s]))`, `count_over_time({app="a"} | logfmt [20s])`} {
			v, ok := run(t, src, query, difftest.Params{End: 15e9, Instant: true}).Value.(engine.Vector)
			require.True(t, ok)
			require.Equal(t, 10.0, v[0].Points[0].V, "%s, live: %t", query, live)
		}
	}
}
