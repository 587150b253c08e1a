package detected_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/analysis/detected"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// TestFieldsOfOlderLines checks that the catalogue adds the fields that the newest lines lack.
func TestFieldsOfOlderLines(t *testing.T) {
	src := enginetest.New(halfDescribed)
	for i := range 3000 {
		line := `{"level":"info"}`
		if i == 7 {
			line = `{"level":"error","err":{"type":"Upstream"},"tags":[1]}`
		}
		src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: int64(i) * second, Line: line})
	}
	src.Add(labels.FromStrings("app", "b"), model.Entry{Timestamp: second, Line: wideLine(2000)})
	finder, ctx := newFinder(t, src), tenant.Inject(t.Context(), "x")
	fields := func(query string, catalogue bool, limit int) (names, warnings []string) {
		p := newest(t, query, 3000*second)
		ctx, gathered := querier.WithWarnings(ctx)
		found, err := finder.Fields(ctx, p, limit, detected.Options{Catalogue: catalogue})
		require.NoError(t, err)
		for _, f := range found {
			names = append(names, fmt.Sprint(f.Label, " ", f.Type, f.Parsers, f.JSONPath))
		}
		return names, gathered.List()
	}
	const level = "level string[json] [level]"
	names, warnings := fields(`{app="a"} | json | logfmt | drop __error__, __error_details__`, true, 1000)
	require.Equal(t, []string{"err_type string[json] [err type]", level}, names)
	require.Empty(t, warnings)
	names, _ = fields(`{app="a"}`, false, 1000)
	require.Equal(t, []string{level}, names)
	names, _ = fields(`{app="a"}`, true, 1)
	require.Equal(t, []string{level}, names, "the newest lines come first")
	names, _ = fields(`{app="a"} |= "info"`, true, 1000)
	require.Equal(t, []string{level}, names, "no line with the field passes")
	_, warnings = fields(`{app="b"}`, true, 1000)
	require.Equal(t, []string{detected.PartialCatalogue}, warnings)

	p := newest(t, `{app="a"}`, 3000*second)
	values, err := finder.FieldValues(ctx, p, "err_type", 10, detected.Options{Catalogue: true})
	require.NoError(t, err)
	require.Equal(t, []string{"Upstream"}, values)

	found, err := finder.Fields(ctx, p, 1000, detected.Options{Catalogue: true, Arrays: true})
	require.NoError(t, err)
	require.Len(t, found, 3)
	tags := detected.Field{Label: "tags", Type: "array", Parsers: []string{"json"}, JSONPath: []string{"tags"}}
	require.Equal(t, tags, found[2])
}

// TestFieldsWithoutCatalogue checks that the fields of the newest lines outlast a failure of the catalogue.
func TestFieldsWithoutCatalogue(t *testing.T) {
	src := &failingAfterOne{Queryable: enginetest.New(enginetest.Options{})}
	src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: second, Line: "a=1"})
	p := newest(t, `{app="a"}`, 100*second)
	ctx, gathered := querier.WithWarnings(tenant.Inject(t.Context(), "x"))
	finder := newFinder(t, src)
	found, err := finder.Fields(ctx, p, 10, detected.Options{Catalogue: true})
	require.NoError(t, err)
	require.Len(t, found, 1)
	require.Len(t, gathered.List(), 1)
	require.Contains(t, gathered.List()[0], "only the fields of the newest lines")
}

// failingAfterOne is a source that fails all selections after the first one.
type failingAfterOne struct {
	*enginetest.Queryable
	selected atomic.Bool
}

func (f *failingAfterOne) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	if f.selected.Swap(true) {
		return nil, errors.New("index is damaged")
	}
	return f.Queryable.Select(ctx, sel)
}

// wideLine returns a line of logfmt with so many keys.
func wideLine(keys int) string {
	var line []byte
	for i := range keys {
		line = fmt.Appendf(line, "k%d=1 ", i)
	}
	return string(line)
}
