package engine_test

import (
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// lines returns n entries of a stream, one per gap, from t on. Each line has its number.
func lines(n int, t int64, gap time.Duration, line string, stream labels.Labels, meta ...model.Pair) (out []refeval.Entry) {
	for i := range n {
		out = append(out, refeval.Entry{Stream: stream, Entry: model.Entry{Timestamp: t + int64(i)*int64(gap), Line: fmt.Sprint(line, " i=", i), Metadata: meta}})
	}
	return out
}

// TestShortcutsAgainstPlain compares the engine with the reference evaluator in cases that random queries rarely reach.
// Each case has a wrong result if the condition of an optimization is missing.
func TestShortcutsAgainstPlain(t *testing.T) {
	const begin = int64(1_700_000_000e9)
	a, leveled := labels.FromStrings("app", "a"), labels.FromStrings("app", "a", "level", "error")
	small := enginetest.Options{BlockEntries: 7, ChunkEntries: 20, Described: sharply}
	logfmt := lines(30, begin, time.Second, "level=error n=7", a)
	warned := lines(30, begin, time.Second, "x", a, model.Pair{Name: "level", Value: "warn"}, model.Pair{Name: "user", Value: "u"})
	extracted := lines(30, begin, time.Second, "x", leveled, model.Pair{Name: "level", Value: "warn"})

	// One line, and what the chunk stores between it and the next one.
	between := string(binary.AppendVarint([]byte("x"), 33)) + string(binary.AppendUvarint(nil, 65))
	adjacent := []refeval.Entry{
		{Stream: a, Entry: model.Entry{Timestamp: 32, Line: "x"}},
		{Stream: a, Entry: model.Entry{Timestamp: 33, Line: fmt.Sprintf("%65s", "y")}},
	}
	// Many blocks begin at the timestamp at which another one ends: they are too many to be read together.
	crowd := append(lines(6, begin, time.Second, "x", a), lines(400, begin+5e9, 0, "y", a)...)

	for _, c := range []struct {
		guards  string
		layout  enginetest.Options
		entries []refeval.Entry
		end     int64
		queries []string
	}{
		{"a label that is taken away between parser and filter", small, logfmt, begin + 60e9, []string{
			"{app=`a`} | logfmt | keep n | level=``",
			"{app=`a`} | logfmt | drop level | level=``",
			"{app=`a`} | logfmt | label_format level=`{{ .none }}` | level=``",
			"{app=`a`} | logfmt | label_format x=level | level=``",
		}},
		{"a label that is taken away between two parsers", small, logfmt, begin + 60e9, []string{
			"sum by (level) (count_over_time({app=`a`} | logfmt | keep n | logfmt [5m]))",
			"sum by (level) (count_over_time({app=`a`} | logfmt | drop level | logfmt [5m]))",
			"sum by (level, x) (count_over_time({app=`a`} | logfmt | label_format x=level | logfmt [5m]))",
			"sum by (level) (count_over_time({app=`a`} | logfmt | label_format level=`` | logfmt [5m]))",
			"sum by (level) (count_over_time({app=`a`} | logfmt | label_format level=`{{ \"\" }}` | logfmt [5m]))",
		}},
		{"sizes with a point at either end", small, lines(30, begin, time.Second, "a=5. b=.5kB", a), begin + 60e9, []string{
			"{app=`a`} | logfmt | a > 4B", "{app=`a`} | logfmt | b > 1kB",
			"sum by (app) (sum_over_time({app=`a`} | logfmt | unwrap bytes(b) [5m]))",
		}},
		{"a text that is found over the end of a line", enginetest.Options{}, adjacent, 100, []string{"{app=`a`} |= `" + between + "`"}},
		{"metadata of a name that the stream has", small, extracted, begin + 60e9, []string{
			"{app=`a`} | level_extracted=`warn`",
			"sum by (level_extracted) (count_over_time({app=`a`} [5m]))",
			"sum by (app) (count_over_time({app=`a`} | level_extracted=`warn` [5m]))",
			"sum by (app) (count_over_time({app=`a`} | level=`error` [5m]))",
		}},
		{"metadata that stages look at", small, warned, begin + 60e9, []string{
			"sum by (app) (count_over_time({app=`a`} | level=`warn` [5m]))",
			"sum by (x) (count_over_time({app=`a`} | label_format x=user [5m]))",
			"sum by (x) (count_over_time({app=`a`} | label_format x=`{{ .user }}` [5m]))",
			"sum by (user) (count_over_time({app=`a`} | drop user=`u` [5m]))",
		}},
		{"bounds between a timestamp and the millisecond behind it", small, lines(30, begin+500, time.Second, "x", a), begin + 17e9 + 700, []string{
			"count_over_time({app=`a`} [5m])", "count_over_time({app=`a`} [9s])", "bytes_over_time({app=`a`} [9s])",
		}},
		{"bounds inside of a piece that is shorter than a millisecond", small, lines(20, begin+500, time.Microsecond, "x", a), begin + 10_000, []string{
			"count_over_time({app=`a`} [5m])", "sum(bytes_over_time({app=`a`} [5m]))",
		}},
		{"pieces that share time", enginetest.Options{BlockEntries: 7, ChunkEntries: 20, Replicas: 2, Described: sharply}, logfmt, begin + 60e9, []string{
			"count_over_time({app=`a`} [5m])", "sum by (app) (bytes_over_time({app=`a`} [5m]))", "count_over_time({app=`a`} [7s])",
		}},
		{"blocks that may hold a line twice", enginetest.Options{Live: true}, warned, begin + 60e9, []string{"sum by (app) (count_over_time({app=`a`} [5m]))"}},
		{"blocks that may hold a line twice, without metadata", enginetest.Options{Live: true}, logfmt, begin + 60e9, []string{"sum by (app) (count_over_time({app=`a`} [5m]))"}},
		{"described blocks that may hold a line twice", enginetest.Options{Live: true, Described: sharply}, logfmt, begin + 60e9, []string{"count_over_time({app=`a`} [5m])"}},
		{"lines that differ by metadata alone", enginetest.Options{}, append(lines(1, begin, 0, "x", a), lines(1, begin, 0, "x", a, model.Pair{Name: "user", Value: "u"})...), begin + 60e9, []string{
			"sum by (app, user) (count_over_time({app=`a`} [5m]))",
		}},
		{"lengths of blocks with metadata", enginetest.Options{BlockEntries: 10}, warned, begin + 60e9, []string{"sum by (app) (bytes_over_time({app=`a`} [5m]))"}},
		{"blocks that are cut, read", enginetest.Options{BlockEntries: 10, ChunkEntries: 1000}, crowd, begin + 60e9, []string{"count_over_time({app=`a`} [5m])"}},
		{"blocks that are cut, described", enginetest.Options{BlockEntries: 10, ChunkEntries: 200, Described: sharply}, crowd, begin + 60e9, []string{"count_over_time({app=`a`} [5m])"}},
	} {
		src := enginetest.New(c.layout)
		for _, e := range c.entries {
			src.Add(e.Stream, e.Entry)
			if c.layout.Live { // a line that is pushed twice counts once
				src.Add(e.Stream, e.Entry)
			}
		}
		for _, query := range c.queries {
			expr, err := syntax.Parse(query)
			if err != nil {
				t.Fatal(query, err)
			}
			p := difftest.Params{Text: query, Expr: expr, End: c.end}
			_, log := expr.(*syntax.LogQuery)
			p.Instant = !log
			diff := difftest.Diff(c.entries, p, func(p difftest.Params) (engine.Value, error) {
				res, err := new(engine.Engine).Run(t.Context(), src, p.Request(), engine.Limits{})
				return res.Value, err
			})
			if diff != "" {
				t.Errorf("%s: %q: %s", c.guards, query, diff)
			}
		}
	}
}

// TestTiesAtTheLimit has lines with equal timestamps in many streams, and a limit of one: the result is the line of the
// first stream, although others are read earlier and fill the limit.
func TestTiesAtTheLimit(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	for i := range 200 {
		src.Add(labels.FromStrings("app", "a", "i", fmt.Sprint(999-i)), model.Entry{Timestamp: 1e9, Line: "x"})
	}
	for _, d := range []model.Direction{model.Forward, model.Backward} {
		res := run(t, src, "{app=`a`}", difftest.Params{End: 2e9, Limit: 1, Direction: d})
		streams := res.Value.(engine.Streams)
		require.Len(t, streams, 1)
		require.Equal(t, "800", streams[0].Labels.Get("i"))
	}
}
