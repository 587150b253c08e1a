package engine_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/model"
)

// tableScene draws the queries of tables, and lines whose numbers are hidden or restated by labels and metadata.
type tableScene struct{ fieldgen.Random }

func (s tableScene) override() model.Pair {
	name, value, _ := strings.Cut(s.Of("n=7", "n=2s", "duration=9", "duration_unit=s", "duration_unit=us",
		"duration_field=n", "took_ms=40", "x=3", "shop=own", "status=404", "n=[3,4]"), "=")
	return model.Pair{Name: name, Value: value}
}

func (s tableScene) value(regular bool) string {
	if regular || s.IntN(2) == 0 {
		return fmt.Sprint(float64(s.IntN(600)-20) / 4)
	}
	return s.Of("0", "1", "1.50", "1e2", `"1s"`, `"1500ms"`, `"1B"`, `"2KB"`, `"slow"`, `""`, "null", "[1,2]", "[30,4]")
}

func (s tableScene) view(entries int) sceneView {
	described := *sharply
	described.FieldBytes = []int{0, 150, 1 << 20, 1 << 20}[s.IntN(4)]
	src := enginetest.New(enginetest.Options{BlockEntries: 10 + 30*s.IntN(2), Described: &described})
	view := sceneView{tenant: "a", source: src}
	for pod := range 3 {
		stream := labels.NewBuilder(labels.FromStrings("app", "a", "pod", fmt.Sprint(pod)))
		if p := s.override(); pod > 0 {
			stream.Set(p.Name, p.Value)
		}
		formats := []string{
			`{"shop":"s%d","n":%s,"duration":%s}`,
			`shop=s%d n=%s duration=%s`,
			`{"shop":"s%d","n":%s,"elapsed_us":%s}`,
			`{"shop":"s%d","method":"GET","path":"/","code":200,"status":%s,"duration":%s}`,
			`done for shop=s%d n=%s took=%s`,
			`10.0.0.%d - - [01/Jan/2024:10:00:00 +0000] "GET /a HTTP/1.1" 200 5 "-" "curl" n=%s rt=%s`,
		}
		usual, regular, metadata := s.Of(s.Of(formats...), s.Of(formats[:2]...)), s.IntN(2) == 0, s.override()
		for i := range entries {
			e, format := refeval.Entry{Stream: stream.Labels()}, usual
			if !regular && s.IntN(20) == 0 {
				format = s.Of(formats...)
			}
			if i > entries*2/3 && s.IntN(2) == 0 {
				e.Metadata = []model.Pair{metadata}
			}
			e.Timestamp = sceneBegin + int64(i)*1e9
			e.Line = fmt.Sprintf(format, s.IntN(3), s.value(regular), s.value(regular))
			src.Add(e.Stream, e.Entry)
			view.entries = append(view.entries, e)
		}
	}
	return view
}

func (s tableScene) query() string {
	calls := []string{`number "duration" "s"`, `number "duration" "ms"`, `number "duration" "s" 1`}
	findArrays := s.Of("", " 2")
	unit := `timeunit "duration"` + findArrays
	if s.IntN(2) == 0 {
		name := s.Of(`"n"`, `"n"`, `"n"`, `"duration"`, `"status"`)
		calls, unit = []string{"number " + name, "field " + name, "number " + name + s.Of(" 1", " 2")}, "unit "+name
		if name != `"duration"` {
			unit += findArrays
		}
	}
	extract := func(label, call string) string { return " | label_format " + label + "=`{{" + call + "}}`" }
	lines := `{app="a"}` + s.Of("", "", "", "", ` |= "s1"`, ` | __search__=~"? n>20"`, ` | x=""`, " | logfmt x=\"n\"") +
		s.Of("", extract("shop", `field "shop"`)) +
		s.Of("", "", extract("u", unit), extract("u", s.Of(unit, s.Of(calls...))))
	if s.IntN(6) > 0 {
		lines += extract("x", s.Of(calls...))
	}
	lines += s.Of("", "", "", ` | x!=""`, " | x > 1", ` | x="1.50"`, ` | x=""`, " | x >= 1s")
	if s.IntN(8) == 0 {
		return `approx_count_distinct(x, ` + lines + ` | __error__="" [1m]) by (shop)`
	}
	return fmt.Sprintf(s.Of(
		`sum(count_over_time(%s | __error__="" [1m])) by (%s)`,
		`sum(sum_over_time(%s | unwrap x | __error__="" [1m])) by (%s)`,
		`max_over_time(%s | unwrap x | __error__="" [1m]) by (%s)`,
		`min_over_time(%s | unwrap `+s.Of("duration", "bytes")+`(x) | __error__="" [1m]) by (%s)`,
		`avg(count_over_time(%s | __error__="" [1m])) by (%s)`,
	), lines, s.Of("pod", "shop", "shop, u", "u, x"))
}

// TestTablesAgainstPlain compares extractions over columns with lines, and with the reference evaluator. COLUMN_SEED
// repeats a round.
func TestTablesAgainstPlain(t *testing.T) {
	for seed := range difftest.Seeds(t, "COLUMN_SEED", 40) {
		s := tableScene{fieldgen.Random{Rand: rand.New(rand.NewPCG(seed, 0))}}
		view, asker := s.view(120), newColumnAsker()
		for range 20 {
			p := rangeParams(t, s.query(), sceneBegin, 2*time.Minute)
			diff := diffRepeated(t.Context(), asker, view, p)
			require.Empty(t, diff, "the table has another answer: COLUMN_SEED=%d: %s", seed, p.Text)
		}
	}
}

func TestWhichQueryBuildsColumns(t *testing.T) {
	src := enginetest.New(enginetest.Options{BlockEntries: 20, Described: sharply})
	for i := range 40 {
		line := fmt.Sprintf("done with a=%d b=%d c=%d", i%2, i%3, i%5)
		src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: sceneBegin + int64(1+i)*1e9, Line: line})
	}
	asker := newColumnAsker()
	readingQueries := func(stages string) (n int) {
		p := rangeParams(t, `sum by (x) (count_over_time({app="a"} `+stages+" [1m]))", sceneBegin, time.Minute)
		for range 3 {
			_, err := asker.ask(t.Context(), src, p)
			require.NoError(t, err)
			n += int(min(1, asker.last.BlocksDecompressed))
		}
		return n
	}
	require.Equal(t, 1, readingQueries("| label_format x=`{{field \"a\"}}`"), "the first query builds its columns")
	require.Equal(t, 2, readingQueries(`| __search__=~"? b>1"`), "another search does not count as the first miss")
	require.Equal(t, 2, readingQueries("| __search__=~`? b>1` | label_format x=`{{field \"c\"}}`"),
		"a filter may leave few lines to parse")
}

func TestChartGetsItsColumnsAfterLargeTables(t *testing.T) {
	src := enginetest.New(enginetest.Options{BlockEntries: 20, Described: sharply})
	for i := range 40 {
		src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: sceneBegin + int64(1+i)*1e9, Line: "done a=1"})
	}
	asker := newColumnAsker()
	var values columns.Builder
	values.Set(0, strings.Repeat("x", 4000))
	for sum := uint32(0); asker.engine.Columns.AdmitsTrials(); sum++ {
		asker.engine.Columns.PutOnTrial(&columns.BlockID{Entries: 1, Sum: sum}, 1, &values, 1<<20)
	}

	const chart = "sum by (x) (count_over_time({app=`a`} | label_format x=`{{field \"a\"}}` [1m]))"
	for range 3 {
		_, err := asker.ask(t.Context(), src, rangeParams(t, chart, sceneBegin, time.Minute))
		require.NoError(t, err)
	}
	require.Zero(t, asker.last.BlocksDecompressed)
}
