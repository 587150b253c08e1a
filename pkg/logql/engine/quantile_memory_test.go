package engine_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
)

// TestQuantileIgnoresWhatIsReadAhead has values that take 320 KB, in a request whose spare memory is used up.
func TestQuantileIgnoresWhatIsReadAhead(t *testing.T) {
	const begin, count = int64(1_700_000_000e9), 20_001
	src := enginetest.New(enginetest.Options{BlockEntries: 500, ChunkEntries: 5000})
	for i := range count {
		src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: begin + int64(i+1), Line: fmt.Sprint("n=", i)})
	}
	p := rangeParams(t, "quantile_over_time(0.5, {app=`a`} | logfmt | unwrap n [1m]) by (app)", begin, time.Minute)
	p.Start = p.End
	for limit, isExact := range map[int64]bool{2 << 20: true, 400 << 10: false} {
		memory := membudget.New(4*limit, limit).Open()
		require.True(t, memory.TakeSpare(limit/2))
		res, err := new(engine.Engine).Run(t.Context(), src, p.Request(), engine.Limits{Memory: memory})
		require.NoError(t, err)
		median := res.Value.(engine.Matrix)[0].Points[0].V
		require.InEpsilon(t, count/2, median, 0.01)
		require.Equal(t, isExact, median == count/2, "limit %d", limit)
	}
}
