package engine_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/compress"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// parserScene draws the queries of tables after a parser or a search. The label n of a parser may differ from the
// field n of its line, and some lines have only one of the two.
type parserScene struct {
	fieldgen.Random
	// format is the index of the usual format in parserFormats.
	format int
	// invalid is set if values may have bytes that are no UTF-8.
	invalid bool
}

// parserFormats have placeholders for a shop, two values and a status. The parsers take either value as the label n.
var parserFormats = []struct {
	line    string
	parsers []string
}{
	{`{"shop":"s%d","n":"%s","m":"%s","status":%d}`, []string{`json`, `json shop, n="m"`, `json | logfmt`, `unpack`}},
	{`shop=s%d n=%s m=%s status=%d`, []string{`logfmt`, `logfmt --strict`, `logfmt n="m"`, "pattern `<_> m=<n> <_>`"}},
	{`shop s%d has %s items, n=%s status=%d`, []string{
		"pattern `shop <shop> has <n> items<_>`",
		"regexp `has (?P<n>\\S*) items`",
		"pattern `shop <shop> has <duration> items, n=<duration_unit> <_>`",
	}},
	{`{"shop":"s%d","n":"%s","method":"GET","path":"/%s","status":%d}`, []string{`json`, "regexp `/(?P<n>[^\"]*)`"}},
	{`{"shop":"s%d","n":"%s","method":"GET","url":"/%s","status":%d}`, []string{`json`}},
}

// oddLines are read differently by parsers and searches.
var oddLines = []string{
	`done with n=8`, `{"n":[3,4]}`, `{"n":{"a":1}}`, `{"n":"","n":6}`, `{"shop":"s1","n":7`, `n=1, m=2`, `n='4 5'`,
	`{"shop":"s2"}`, `{"method":"GET","url":"/other","status":500}`, `shop s1 has  items, n=9 status=200`,
}

// values returns the source of a stream's values. The cache converts a column only if all values are of one kind.
func (s parserScene) values() func() string {
	floats := []string{"NaN", "nan", "0x1p4", "0X10P0", "Inf", "-inf", "1e2", "+3", ".5", "-0", "1.50", "007", "1_0"}
	others := []string{"1s", "1500ms", "2KB", "slow", "ms", "1e999", ""}
	if s.invalid {
		others = append(others, "\xff", "4\xff")
	}
	odd := [][]string{nil, floats, floats, others[:2], append(floats, others...)}[s.IntN(5)]
	always := len(odd) == 2
	return func() string {
		if always || (odd != nil && s.IntN(4) == 0) {
			return s.Of(odd...)
		}
		return fmt.Sprint(float64(s.IntN(600)-20) / 4)
	}
}

func (s parserScene) view(entries int) sceneView {
	described := *sharply
	described.FieldBytes = []int{0, 150, 150, 300, 1 << 20}[s.IntN(5)]
	src := enginetest.New(enginetest.Options{BlockEntries: 16 + 24*s.IntN(2), Described: &described})
	view := sceneView{tenant: "a", source: src}
	overrides := tableScene{s.Random}
	for pod := range 4 {
		stream := labels.NewBuilder(labels.FromStrings("app", "a", "pod", fmt.Sprint(pod)))
		if p := overrides.override(); pod == 3 {
			stream.Set(p.Name, p.Value)
		}
		value := s.values()
		metadata := overrides.override()
		failures := []int{1, 1, 7, 19}[s.IntN(4)]
		for i := range entries {
			e := refeval.Entry{Stream: stream.Labels()}
			e.Timestamp = sceneBegin + int64(i)*1e9
			status := 200
			if s.IntN(20) < failures {
				status = 500
			}
			e.Line = fmt.Sprintf(parserFormats[s.format].line, s.IntN(3), value(), value(), status)
			if pod%2 == 1 && s.IntN(20) == 0 {
				e.Line = s.Of(oddLines...)
			}
			if pod >= 2 && i > entries/2 && s.IntN(2) == 0 {
				e.Metadata = []model.Pair{metadata}
			}
			src.Add(e.Stream, e.Entry)
			view.entries = append(view.entries, e)
		}
	}
	return view
}

func (s parserScene) query() string {
	var lines strings.Builder
	lines.WriteString(`{app="a"}`)
	if s.IntN(3) == 0 {
		search := s.Of("status>=500", "status:500", "-status:500", "shop:s1", "n>100")
		fmt.Fprintf(&lines, " | __search__=~`? %s`", search)
	}
	labelsFirst := ""
	if s.IntN(4) > 0 {
		labelsFirst = " ."
		lines.WriteString(" | " + s.Of(parserFormats[s.format].parsers...))
		if s.IntN(4) == 0 {
			lines.WriteString(s.Of(" | n > 20", ` | n=~"1.*"`, " | drop n", " | label_format n=shop", ` | n!="NaN"`,
				" | label_format u=`{{.n}}`", " | label_format duration_unit=`s`",
				" | label_format duration_field=`n`"))
		}
		lines.WriteString(s.Of("", " | drop __error__, __error_details__"))
	}
	extract := func(label, call string) {
		fmt.Fprintf(&lines, " | label_format %s=`{{%s%s}}`", label, call, labelsFirst)
	}

	name := s.Of(`"n"`, `"n"`, `"n"`, `"n"`, `"n"`, `"path"`, `"duration"`)
	calls := []string{"number " + name, "number " + name, "field " + name, "number " + name + " 1", "unit " + name}
	if name == `"duration"` {
		calls = append(calls, `number "duration" "s"`, `timeunit "duration"`)
	} else {
		calls = append(calls, "unit "+name+" 2")
	}
	if s.IntN(2) == 0 {
		extract("shop", `field "shop"`)
	}
	if s.IntN(4) == 0 {
		extract(s.Of("u", "u", "n"), s.Of(calls...))
	}
	label := s.Of("x", "x", "n")
	extract(label, s.Of(calls...))
	lines.WriteString(s.Of("", "", "", "", " | "+label+`!=""`, " | "+label+" > 1", ` | n="1.50"`))
	by := s.Of("pod", "shop", "shop", "shop, u", label, "u, "+label, "n")
	return fmt.Sprintf(s.Of(
		`sum(count_over_time(%[1]s | __error__="" [1m])) by (%[3]s)`,
		`sum(count_over_time(%[1]s [1m])) by (%[3]s)`,
		`sum(sum_over_time(%[1]s | unwrap %[2]s | __error__="" [1m])) by (%[3]s)`,
		`max_over_time(%[1]s | unwrap %[2]s | __error__="" [1m]) by (%[3]s)`,
		`last_over_time(%[1]s | unwrap %[2]s | __error__="" [1m]) by (pod, %[3]s)`,
		`approx_count_distinct(%[2]s, %[1]s | __error__="" [1m]) by (pod)`,
	), lines.String(), label, strings.Replace(by, "pod", "app", 1))
}

// diffWithLines asks a query until columns answer it, and returns its first difference from the answer of the lines.
func diffWithLines(ctx context.Context, asker *columnAsker, view sceneView, p difftest.Params) string {
	lines, linesErr := new(engine.Engine).Run(ctx, view.source, p.Request(), engine.Limits{})
	for run := range 3 {
		got, err := asker.ask(ctx, view.source, p)
		if diff := diffValues(lines.Value, got, linesErr, err); diff != "" {
			return fmt.Sprintf("run %d differs from the lines: %s", run, diff)
		}
	}
	return ""
}

// TestTablesAfterParsersAgainstPlain compares tables after a parser or a search with lines, and with the reference
// evaluator. Most queries begin with an empty cache. COLUMN_SEED repeats a round.
func TestTablesAfterParsersAgainstPlain(t *testing.T) {
	for seed := range difftest.Seeds(t, "COLUMN_SEED", 24) {
		s := parserScene{Random: fieldgen.Random{Rand: rand.New(rand.NewPCG(seed, 0))}}
		s.format = s.IntN(len(parserFormats))
		s.invalid = s.IntN(4) == 0
		view := s.view(64)
		asker := newColumnAsker()
		for range 20 {
			if s.IntN(3) > 0 {
				asker = newColumnAsker()
			}
			p := rangeParams(t, s.query(), sceneBegin, 2*time.Minute)
			diff := diffWithLines(t.Context(), asker, view, p)
			// The reference evaluator ignores what stages state about durations, and its parsers keep invalid bytes.
			if diff == "" && !s.invalid && !strings.Contains(p.Text, `"duration"`) {
				diff = difftest.Diff(view.entries, p, func(p difftest.Params) (engine.Value, error) {
					return asker.ask(t.Context(), view.source, p)
				})
			}
			require.Empty(t, diff, "the table has another answer: COLUMN_SEED=%d: %s", seed, p.Text)
		}
	}
}

// TestColumnsOfSearchesFromParsersAgainstPlain puts one odd line into a block of regular ones. Where the skip index
// allows it, json or logfmt builds the columns of a table.
func TestColumnsOfSearchesFromParsersAgainstPlain(t *testing.T) {
	described := *sharply
	described.FieldBytes = 150 // too few for the long values
	odd := append([]string{
		`{"n":null}`, `{"n":true}`, `{"n":"a\u00e9\n\ud800"}`, `{" n":1}`, `{"a":{"b":1}}`, `{"a":[{"b":3}]}`,
		`{"a_b":[5]}`, `{"gröse":1}`, `{"path":{"a":1}}`, "{\"n\":\"4\xff\"}", `n="a\"b"`, `n m=1`, `n=1 n=2`,
		`a.b=3`, `gröse=1`, `method=GET url=/other status=500`,
	}, oddLines...)
	for _, format := range []string{
		`{"n":"%[1]x","a_b":"%[1]x","grüse":"%[1]x","method":"GET","path":"/%[1]x","status":200}`,
		`n=%[1]x a_b=%[1]x method=GET path=/%[1]x status=200`,
	} {
		for _, line := range testshort.Cases(odd) {
			src := enginetest.New(enginetest.Options{BlockEntries: 20, Described: &described})
			r := rand.New(rand.NewPCG(1, 2))
			for i := range 20 {
				e := model.Entry{Timestamp: sceneBegin + int64(1+i)*1e9, Line: fmt.Sprintf(format, r.Uint64())}
				if i == 10 {
					e.Line = line
				}
				src.Add(labels.FromStrings("app", "a"), e)
			}
			asker := newColumnAsker()
			for _, name := range []string{"n", "a.b", "grüse", "path"} {
				const query = "sum by (x) (count_over_time({app=`a`} | label_format x=`{{field %q}}` [1m]))"
				p := rangeParams(t, fmt.Sprintf(query, name), sceneBegin, time.Minute)
				diff := diffWithLines(t.Context(), asker, sceneView{source: src}, p)
				require.Empty(t, diff, "the table has another answer: %s of %s", name, line)
			}
		}
	}
}

// requestLines returns the same requests as an access log and as JSON. One in fifty fails. The skip indexes have room
// for the columns of a few short fields.
func requestLines(entries, blockEntries int) *enginetest.Queryable {
	described := *sharply
	described.FieldBytes = 2 * blockEntries
	opts := enginetest.Options{BlockEntries: blockEntries, Encoding: compress.Snappy, Described: &described}
	src := enginetest.New(opts)
	r := rand.New(rand.NewPCG(1, 2))
	for i := range entries {
		status := 200
		if i%50 == 7 {
			status = 502
		}
		method, user, size := []string{"GET", "POST"}[i%2], r.IntN(entries), r.IntN(1<<20)
		for app, line := range map[string]string{
			"proxy": fmt.Sprintf(`10.0.0.7 - u%07d [15/Jan/2026:00:10:00 +0000] "%s /api/orders/%d HTTP/1.1" `+
				`%d %d "-" "Mozilla/5.0 (X11; Linux x86_64) Firefox/128.0"`, user, method, i, status, size),
			"api": fmt.Sprintf(`{"time":"2026-01-15T00:10:00Z","request_id":"%016x","user":"u%07d","method":%q,`+
				`"path":"/api/orders/%d","status":%d,"size":%d}`, r.Uint64(), user, method, i, status, size),
		} {
			ts := sceneBegin + 1 + int64(i)*int64(time.Minute)/int64(entries)
			src.Add(labels.FromStrings("app", app), model.Entry{Timestamp: ts, Line: line})
		}
	}
	return src
}

// tableQueries returns the queries of a table with the sum of the sizes and the count of the lines, by a field.
func tableQueries(lines, by, labelsFirst string) []string {
	lines += fmt.Sprintf(" | label_format %s=`{{field %[1]q%s}}`", by, labelsFirst)
	size := fmt.Sprintf(" | label_format x=`{{number \"size\"%s}}`", labelsFirst)
	return []string{
		fmt.Sprintf("sum by (%s) (sum_over_time(%s | unwrap x [1m]))", by, lines+size),
		fmt.Sprintf("sum by (%s) (count_over_time(%s [1m]))", by, lines),
	}
}

const accessPattern = "{app=`proxy`} | pattern `<_> - <user> [<_>] \"<verb> <_>\" <_> <size> <_>`"

var requestTables = []struct {
	name    string
	queries []string
	// parsedOnce is set unless the table selects so few lines that it builds no column.
	parsedOnce bool
}{
	{"pattern", tableQueries(accessPattern, "verb", " ."), true},
	{"json", tableQueries("{app=`api`} | json | drop __error__, __error_details__", "user", " ."), true},
	{"fields", tableQueries("{app=`api`}", "user", ""), true},
	{"most lines", tableQueries("{app=`api`} | __search__=~`? status<500`", "user", ""), true},
	{"few lines", tableQueries("{app=`api`} | __search__=~`? status>=500`", "user", ""), false},
}

// askTable runs the queries of a table with an empty cache, and returns how many blocks each one has decompressed.
func askTable(tb testing.TB, src *enginetest.Queryable, queries []string) (decompressed []int) {
	asker := newColumnAsker()
	ctx := logql.WithFetchStats(tb.Context(), &logql.FetchStats{})
	for _, text := range queries {
		expr, err := syntax.Parse(text)
		require.NoError(tb, err)
		p := difftest.Params{Expr: expr, Start: sceneBegin + 60e9, End: sceneBegin + 60e9, Instant: true}
		res, err := asker.engine.Run(ctx, src, p.Request(), engine.Limits{})
		require.NoError(tb, err)
		decompressed = append(decompressed, int(res.Stats.BlocksDecompressed))
	}
	return decompressed
}

func TestOnlyTheFirstQueryOfATableReadsLines(t *testing.T) {
	src := requestLines(400, 200)
	for _, table := range requestTables {
		want := []int{2, 2}
		if table.parsedOnce {
			want[1] = 0
		}
		assert.Equal(t, want, askTable(t, src, table.queries), table.name)
	}
}

// BenchmarkFirstTable measures the first load of tables whose fields have no stored columns.
func BenchmarkFirstTable(b *testing.B) {
	src := requestLines(50_000, 1000)
	for _, table := range requestTables {
		b.Run(table.name, func(b *testing.B) {
			askTable(b, src, table.queries) // The source encodes its chunks at the first query.
			for b.Loop() {
				askTable(b, src, table.queries)
			}
		})
	}
}
