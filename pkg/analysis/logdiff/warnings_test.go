package logdiff

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
)

// incompleteQuerier adds a warning to the result of each query.
type incompleteQuerier struct{ querier }

func (q incompleteQuerier) Query(ctx context.Context, p engine.Request) (engine.Result, error) {
	res, err := q.querier.Query(ctx, p)
	res.Warnings = append(res.Warnings, "a member is missing")
	return res, err
}

// TestWarnings checks that the last message of a comparison has the warnings of its queries, each once.
func TestWarnings(t *testing.T) {
	const query = `{app="a"}`
	expr, err := syntax.ParseLog(query)
	require.NoError(t, err)
	at, hour := start.UnixNano(), int64(time.Hour)
	req := Request{Query: query, Expr: expr, Now: TimeRange{at, at + hour}, Other: TimeRange{at - hour, at}}
	var last any
	q := incompleteQuerier{querier{enginetest.New(enginetest.Options{})}}
	require.NoError(t, Compare(t.Context(), q, req, func(message any) error {
		last = message
		return nil
	}))
	require.Equal(t, Progress{Lines: new(int64), Warnings: []string{"a member is missing"}}, last)
}
