package detected_test

import (
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/leaktest"
	"logstore/pkg/analysis/detected"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

func TestMain(m *testing.M) { leaktest.Main(m) }

const second = int64(time.Second)

// halfDescribed gives every other chunk a skip index with a catalogue.
var halfDescribed = enginetest.Options{
	BlockEntries: 50,
	ChunkEntries: 150,
	Bare:         2,
	Described:    &skipindex.Options{BitsPerKey: 8, MaxBytes: 1 << 20, FieldBytes: 1 << 20},
}

func newFinder(t *testing.T, src logql.Queryable) detected.Finder {
	t.Helper()
	overrides, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	cfg := querier.DefaultConfig
	cfg.Columns = columns.Config{MemoryBytes: 4 << 20, QueueBytes: 4 << 20}
	q, err := querier.New(cfg, querier.Deps{
		Sources:    []logql.Queryable{src},
		Limits:     overrides,
		Logger:     slog.New(slog.DiscardHandler),
		Registerer: prometheus.NewRegistry(),
	})
	require.NoError(t, err)
	return detected.Finder{Querier: q}
}

// newest asks for the newest 100 lines of a query between 1970 and an end.
func newest(t *testing.T, query string, end int64) engine.LogRequest {
	t.Helper()
	req := engine.LogRequest{Query: engine.Query{Text: query, End: end}, Limit: 100}
	require.NoError(t, req.Parse())
	return req
}

func TestDetected(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	for i, line := range []string{
		`level=warn took=12ms size=5KB n=1 rate=0.5 ok=true`,
		`{"level":"info","user":{"id":7,"plan":"free"},"tags":[1],"none":null}`,
		`plain text`,
	} {
		e := model.Entry{Timestamp: int64(i) * second, Line: line}
		e.Metadata = []model.Pair{{Name: "trace", Value: "tr-1"}}
		src.Add(labels.FromStrings("app", "a", "level", "x", "id", "123"), e)
	}
	finder := newFinder(t, src)
	ctx := tenant.Inject(t.Context(), "x")
	fields, err := finder.Fields(ctx, newest(t, `{app="a"}`, 100*second), 100, detected.Options{})
	require.NoError(t, err)
	got := map[string]string{}
	for _, f := range fields {
		got[f.Label] = fmt.Sprintf("%s%d%v%v", f.Type, f.Cardinality, f.Parsers, f.JSONPath)
	}
	require.Equal(t, map[string]string{
		"level_extracted": "string2[json logfmt][level]",
		"took":            "duration1[logfmt][]",
		"size":            "bytes1[logfmt][]",
		"n":               "int1[logfmt][]",
		"rate":            "float1[logfmt][]",
		"ok":              "boolean1[logfmt][]",
		"user_id":         "int1[json][user id]",
		"user_plan":       "string1[json][user plan]",
		"trace":           "string1[][]",
	}, got)
	// Fields from the query's own stages are added, with the parser that reads the line as these stages leave it.
	for query, want := range map[string]map[string]string{
		`{app="a"} | json`: {
			"user_id":         "int1[json][user id]",
			"took":            "duration1[logfmt][]",
			"level_extracted": "string2[json logfmt][level]",
		},
		`{app="a"} | regexp "^(?P<first>.)" | drop level`: {
			"first": "string3[logfmt json][]",
			"took":  "duration1[logfmt][]",
			"level": "string2[json logfmt][level]",
		},
		`{app="a"} | line_format "a=1 trace=2" | label_format b="x"`: {
			"a":     "int1[logfmt][]",
			"b":     "string1[logfmt][]",
			"trace": "int2[logfmt][]",
			"took":  "",
		},
	} {
		fields, err = finder.Fields(ctx, newest(t, query, 100*second), 100, detected.Options{})
		require.NoError(t, err)
		clear(got)
		for _, f := range fields {
			got[f.Label] = fmt.Sprintf("%s%d%v%v", f.Type, f.Cardinality, f.Parsers, f.JSONPath)
		}
		for name, field := range want {
			require.Equal(t, field, got[name], "%s of %s", name, query)
		}
	}
	values, err := finder.FieldValues(ctx, newest(t, `{app="a"}`, 100*second), "size", 10, detected.Options{})
	require.NoError(t, err)
	require.Equal(t, []string{"5.0kB"}, values)
	offered, err := finder.Labels(ctx, querier.LabelRequest{Interval: model.Interval{End: 100 * second}})
	require.NoError(t, err)
	require.Equal(t, []detected.Label{{Label: "app", Cardinality: 1}, {Label: "level", Cardinality: 1}}, offered)
}
