package logdiff

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// searchRecorder notes for each search for recurring errors whether it is one run.
type searchRecorder struct {
	querier
	unsplit []bool
}

func (q *searchRecorder) Query(ctx context.Context, p engine.Request) (engine.Result, error) {
	if strings.Contains(p.Common().Text, wrongLevels) {
		q.unsplit = append(q.unsplit, p.(engine.LogRequest).Unsplit)
	}
	return q.querier.Query(ctx, p)
}

func TestSearchOfSomeHoursIsOneRun(t *testing.T) {
	const query = `{app="a"}`
	expr, err := syntax.ParseLog(query)
	require.NoError(t, err)
	at, src := start.UnixNano(), enginetest.New(enginetest.Options{})
	src.Add(labels.FromStrings("app", "a", levelLabel, "error"), model.Entry{Timestamp: at + 1, Line: "disk failed"})

	for length, want := range map[time.Duration]bool{6 * time.Hour: true, 24 * time.Hour: false} {
		q, n := &searchRecorder{querier: querier{src}}, int64(length)
		req := Request{Query: query, Expr: expr, Now: TimeRange{at, at + n}, Other: TimeRange{at - n, at}}
		require.NoError(t, Compare(t.Context(), q, req, func(any) error { return nil }))
		require.Equal(t, []bool{want}, q.unsplit)
	}
}
