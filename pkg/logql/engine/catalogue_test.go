package engine_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/internal/testshort"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

var withFields = &skipindex.Options{BitsPerKey: 16, MaxBytes: 1 << 20, FieldBytes: 1 << 20}

// catalogueOf returns the catalogue of the entries from one second after sceneBegin up to another.
func catalogueOf(t *testing.T, src logql.Queryable, from, to int, lim engine.Limits) (engine.Catalogue, engine.Stats) {
	t.Helper()
	expr, err := syntax.Parse(`{app="a"}`)
	require.NoError(t, err)
	p := engine.CatalogueRequest{Query: engine.Query{Expr: expr}}
	p.Start, p.End = sceneBegin+int64(from)*1e9, sceneBegin+int64(to)*1e9
	res, err := new(engine.Engine).Run(t.Context(), src, p, lim)
	require.NoError(t, err)
	return res.Value.(engine.Catalogue), res.Stats
}

// TestCatalogueAgainstPlain compares the catalogue of random time ranges with the fields of their entries, for blocks
// with and without catalogues.
func TestCatalogueAgainstPlain(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Of(t), 1))
	for round := range testshort.Rounds(60) {
		described := *withFields
		described.FieldBytes = []int{0, 40, 1 << 20}[round%3]
		src := enginetest.New(enginetest.Options{
			BlockEntries: 1 + r.IntN(30),
			ChunkEntries: 50,
			Described:    &described,
			Bare:         3 * r.IntN(2),
			Live:         r.IntN(2) == 0,
		})
		fields := make([]string, 200)
		for i := range fields {
			name, e := fmt.Sprint("f", r.IntN(60)), model.Entry{Timestamp: sceneBegin + int64(i)*1e9, Line: "text"}
			switch r.IntN(4) {
			case 0:
				e.Line, fields[i] = fmt.Sprintf(`{"in":{%q:1}}`, name), "in_"+name+" json in/"+name
			case 1:
				e.Line, fields[i] = name+"=1", name+" logfmt "
			case 2:
				e.Metadata, fields[i] = []model.Pair{{Name: name, Value: "1"}}, name+"  "
			default:
				e.Line, fields[i] = `{"app":1}`, "app_extracted json app"
			}
			src.Add(labels.FromStrings("app", "a"), e)
		}
		for range 10 {
			from := r.IntN(len(fields))
			to := from + 1 + r.IntN(len(fields)-from)
			found, _ := catalogueOf(t, src, from, to, engine.Limits{})
			got := map[string]bool{}
			for _, f := range found.Fields {
				require.Equal(t, skipindex.Int, f.Kind)
				got[f.Name+" "+f.Source+" "+strings.Join(f.Path, "/")] = true
			}
			want := slices.Compact(slices.Sorted(slices.Values(fields[from:to])))
			require.Equal(t, want, slices.Sorted(maps.Keys(got)), "round %d, from %d to %d", round, from, to)
			require.False(t, found.Partial)
		}
	}
}

// serviceLines returns 1,000 entries of JSON and as many of logfmt. A session has 100 entries in a row.
func serviceLines(described *skipindex.Options) logql.Queryable {
	src := enginetest.New(enginetest.Options{BlockEntries: 100, Described: described})
	for i := range 1000 {
		status, session := 200+100*(i%4), fmt.Sprintf("3a8b4529-3275-46a5-ad70-8526b22fdfc%d", i/100)
		for form, line := range map[string]string{
			"json":   fmt.Sprintf(`{"http":{"status":%d},"ms":%d,"session":%q,"id":"r%d"}`, status, i%7, session, i),
			"logfmt": fmt.Sprintf(`status=%d duration=%dms session=%s`, status, i%7, session),
			"text":   "request completed",
		} {
			meta := []model.Pair{{Name: "detected_level", Value: "info"}}
			entry := model.Entry{Timestamp: sceneBegin + int64(i)*1e9, Line: line, Metadata: meta}
			src.Add(labels.FromStrings("app", "a", "form", form), entry)
		}
	}
	return src
}

func TestCatalogueReadsNoLines(t *testing.T) {
	found, stats := catalogueOf(t, serviceLines(withFields), 50, 950, engine.Limits{})
	require.Len(t, found.Fields, 8)
	require.Zero(t, stats.BlocksDecompressed)

	found, stats = catalogueOf(t, serviceLines(nil), 0, 1000, engine.Limits{MaxBytesRead: 100_000, MaxOpen: 1})
	require.True(t, found.Partial)
	require.Less(t, stats.BytesProcessed, int64(70_000))
}

func TestCatalogueOfManyKeysIsPartial(t *testing.T) {
	src := enginetest.New(enginetest.Options{BlockEntries: 2000, Described: withFields})
	for i := range 2000 {
		entry := model.Entry{Timestamp: sceneBegin + int64(i)*1e9, Line: fmt.Sprintf(`{"user%d":1}`, i)}
		src.Add(labels.FromStrings("app", "a"), entry)
	}
	found, _ := catalogueOf(t, src, 0, 2000, engine.Limits{})
	require.True(t, found.Partial)
	require.NotEmpty(t, found.Fields)
}

// TestFirstQueriesOfFields counts the blocks that the first query of a field reads.
func TestFirstQueriesOfFields(t *testing.T) {
	const (
		session  = `session="3a8b4529-3275-46a5-ad70-8526b22fdfc7"`
		noErrors = "drop __error__, __error_details__"
	)
	src := serviceLines(withFields)
	for text, blocks := range map[string]int64{
		`sum by (http_status) (count_over_time({app="a"} | json | http_status != "" [1m]))`:            0,
		`max_over_time({form="json"} | json | unwrap ms [1m]) by (http_status)`:                        0,
		`sum by (s) (rate({form="json"} | json s="[\"http\"][\"status\"]" | ` + noErrors + ` [1m]))`:   0,
		`sum by (status) (count_over_time({app="a"} | json | logfmt | ` + noErrors + ` [1m]))`:         0,
		`quantile_over_time(0.9, {app="a"} | logfmt d="duration" | unwrap duration(d) [1m]) by (form)`: 0,
		`min_over_time({form="json"} | json | unwrap ms [1m]) by (form)`:                               0,
		`{app="a"} | json | ms > 7`:                                     0,
		`{app="a"} | json | ` + session:                                 1,
		`{form="logfmt"} | pattern "<_>session=<session>" | ` + session: 1,
	} {
		expr, err := syntax.Parse(text)
		require.NoError(t, err)
		p := difftest.Params{Text: text, Expr: expr, Start: sceneBegin, End: sceneBegin + 1000e9, Step: time.Minute}
		asker := newColumnAsker()
		got, err := asker.ask(t.Context(), src, p)
		require.NoError(t, err, text)
		require.Equal(t, blocks, asker.last.BlocksDecompressed, text)
		want, err := new(engine.Engine).Run(t.Context(), serviceLines(nil), p.Request(), engine.Limits{})
		require.Empty(t, diffValues(want.Value, got, err, nil), text)
	}
}
