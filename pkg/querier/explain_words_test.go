package querier_test

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

func TestExplainNamesTheVocabulary(t *testing.T) {
	described := &skipindex.Options{BitsPerKey: 8, MaxBytes: 1 << 20, VocabularyBytes: 1 << 20}
	src := enginetest.New(enginetest.Options{BlockEntries: 2, Described: described})
	for i, line := range []string{"a timeout", "done", "done", "done", "timeouts", "done"} {
		src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: int64(i+1) * 1e9, Line: line})
	}
	expr, err := syntax.Parse(`sum(count_over_time({app="a"} |= "timeout" [1h]))`)
	require.NoError(t, err)

	e := engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 1 << 20, QueueBytes: 1 << 20}, nil)}
	params := difftest.Params{Expr: expr, End: 60e9, Instant: true}
	res, err := e.Run(t.Context(), src, params.Request(), engine.Limits{})
	require.NoError(t, err)
	part := querier.Explain(params.Request(), &res.Stats, nil).Parts[0]
	require.Equal(t, querier.ExplainedBlock{Vocabulary: 2, RuledOut: 1}, part.Blocks)
	require.Zero(t, part.BytesRead)
}
