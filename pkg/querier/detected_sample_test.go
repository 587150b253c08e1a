package querier_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/limits"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/sample"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

func TestLengthOfASample(t *testing.T) {
	short := func(l *limits.Limits) { l.MaxQueryLength = time.Minute }
	source := sample.Source{Querier: newQuerier(t, &pushes{}, short, enginetest.New(enginetest.Options{}))}
	query, err := syntax.ParseLog(`{app="a"}`)
	require.NoError(t, err)
	req := sample.Request{Query: query, Ranges: []model.Interval{{End: int64(time.Hour)}}, Size: 10}
	ctx := querier.WithInternalQueries(tenant.Inject(t.Context(), "x"), "")

	_, err = source.Plan(ctx, req)
	require.ErrorContains(t, err, "exceeds the limit")
	_, err = source.Plan(querier.WithLeastLength(ctx, time.Hour), req)
	require.NoError(t, err)
}

func TestValuesOfTheWholeRange(t *testing.T) {
	testshort.Skip(t)
	src := enginetest.New(halfDescribed)
	for i := range 3000 {
		level, line := "info", fmt.Sprint("version=", i/1000)
		switch {
		case i == 7:
			level, line = "error", "version=0 cause=disk"
		case i%100 == 0 && i < 2000:
			line += fmt.Sprint(" job=", i)
		}
		metadata := []model.Pair{{Name: "detected_level", Value: level}}
		src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: int64(i), Line: line, Metadata: metadata})
	}
	q, ctx := newQuerier(t, &pushes{}, nil, src), tenant.Inject(t.Context(), "x")
	values := func(stages, name string, whole bool) []string {
		p := params(t, `{app="a"}`+stages, 0, second)
		p.Limit = 100
		found, err := q.DetectedFieldValues(ctx, p.Log(), name, 100, querier.FieldOptions{Catalogue: whole})
		require.NoError(t, err)
		return found
	}

	for _, stages := range []string{"", ` |= "version"`, " | json"} {
		require.Equal(t, []string{"error", "info"}, values(stages, "detected_level", true))
		require.Equal(t, []string{"0", "1", "2"}, values(stages, "version", true))
		require.Equal(t, []string{"disk"}, values(stages, "cause", true))
	}
	require.Len(t, values("", "job", true), 20)
	require.Equal(t, []string{"info"}, values(` != "disk"`, "detected_level", true))
	require.Equal(t, []string{"2"}, values("", "version", false))

	p := params(t, `{app="a"} |= "version"`, 0, second)
	p.Limit = 100
	fields, err := q.DetectedFields(ctx, p.Log(), 100, querier.FieldOptions{Catalogue: true})
	require.NoError(t, err)
	require.Equal(t, "cause", fields[0].Label)
}
