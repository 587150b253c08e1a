package patterns

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// shop is a store in memory. It counts the lines that its scans return.
type shop struct {
	lines   *enginetest.Queryable
	scanned int
}

var noon = time.Date(2026, 3, 14, 12, 0, 0, 0, time.UTC).UnixNano()

func newShop() *shop { return &shop{lines: enginetest.New(enginetest.Options{})} }

func (s *shop) Query(ctx context.Context, p engine.Params) (engine.Result, error) {
	res, err := new(engine.Engine).Run(ctx, s.lines, p, engine.Limits{})
	streams, _ := res.Value.(engine.Streams)
	for _, stream := range streams {
		s.scanned += len(stream.Entries)
	}
	return res, err
}

func (*shop) OldestVisible(context.Context) (int64, error) { return math.MinInt64, nil }

func (s *shop) write(service string, after time.Duration, level, line string) {
	s.lines.Add(labels.FromStrings(serviceName, service), model.Entry{
		Timestamp: noon + int64(after),
		Line:      line,
		Metadata:  []model.Pair{{Name: levelLabel, Value: level}},
	})
}

// find returns the result for a time range that begins at noon, and its patterns by their text.
func find(t *testing.T, f *Finder, query string, length time.Duration, compare bool) (Result, map[string]*Pattern) {
	t.Helper()
	expr, err := syntax.ParseLog(query)
	require.NoError(t, err)
	f.Config = DefaultConfig()
	res, err := f.Find(t.Context(), Request{
		Query:   expr,
		Range:   model.Interval{Start: noon, End: noon + int64(length)},
		Step:    int64(time.Minute),
		Compare: compare,
	})
	require.NoError(t, err)
	byText := map[string]*Pattern{}
	for i, p := range res.Patterns {
		byText[cmp.Or(p.Exact, p.Text)] = &res.Patterns[i]
	}
	return res, byText
}

const everything = `{service_name=~".+"}`

func TestAllLinesOfTheRangeAreCounted(t *testing.T) {
	s := newShop()
	s.write("orders", -1, "info", "order 0 placed")
	s.write("orders", -1, "info", "gone")
	var size int64
	for i := range 24_000 {
		line := fmt.Sprintf("order %d placed", i)
		s.write("orders", time.Duration(i/2)*10*time.Millisecond, "info", line)
		size += int64(len(line))
	}
	s.write("payments", time.Hour-1, "info", "starting version 2.4.1")
	s.write("payments", time.Hour, "info", "starting version 2.4.2")

	res, found := find(t, &Finder{Querier: s}, everything, time.Hour, true)
	require.Empty(t, res.Warnings)
	require.Len(t, found, 2)
	orders, start := found["order <_> placed"], found["starting version 2.4.1"]
	require.Len(t, orders.Samples, 2)
	require.Equal(t, []int64{24_000, size, 1}, []int64{orders.Lines(), orders.Bytes(), orders.Previous})
	require.Equal(t, []Sample{{T: noon + int64(59*time.Minute), Count: 1, Bytes: 22}}, start.Samples)
	require.Equal(t, []string{"payments"}, start.Services)
	require.Zero(t, start.Previous)

	_, found = find(t, &Finder{Querier: s}, everything+` |= "order 7 "`, time.Hour, false)
	require.Len(t, found, 1)
	require.Contains(t, found, "order 7 placed")
}

// All lines lie within ten minutes of a week, and one pattern only in the last two of these minutes.
func TestSample(t *testing.T) {
	testshort.Skip(t)
	const lines = 3 * maxLines / 2
	s := newShop()
	for i := range lines {
		at, line := 50*time.Hour+10*time.Minute/lines*time.Duration(i), fmt.Sprint("served ", i)
		if i >= lines/5*4 {
			line = fmt.Sprint("the queue is long: ", i)
		}
		s.write("web", at, "info", line)
		if i == lines-2 {
			s.write("web", at+1, "error", "disk 3 is full")
			s.write("cron", at+1, "info", "export begins")
		}
	}
	res, found := find(t, &Finder{Querier: s}, everything, 7*24*time.Hour, false)
	require.True(t, res.Sampled)
	require.Len(t, res.Warnings, 1)
	require.Regexp(t, `a sample of \d+ of 150002 lines`, res.Warnings[0])
	require.LessOrEqual(t, s.scanned, maxLines)
	require.Len(t, found, 4)
	require.EqualValues(t, 1, found["disk 3 is full"].Lines())
	require.EqualValues(t, 1, found["export begins"].Lines())
	served, long := found["served <_>"], found["the queue is long: <_>"]
	require.EqualValues(t, lines, served.Lines()+long.Lines())
	require.InEpsilon(t, lines/5, long.Lines(), 0.1)
	require.InEpsilon(t, lines/5*25, long.Bytes(), 0.1)
	for _, minute := range served.Samples[:8] {
		require.InEpsilon(t, lines/10, minute.Count, 0.1)
	}
}

func TestIngestAnswersOnlyIfItHasAllLines(t *testing.T) {
	s := newShop()
	for i := range 3 {
		s.write("orders", time.Duration(i)*time.Second, "info", fmt.Sprintf("order %d placed", i))
	}
	f := func(query string, counted Sample, want string) {
		t.Helper()
		ingest := func(context.Context, []*labels.Matcher, int64, int64, int64) ([]Pattern, error) {
			return []Pattern{{Text: "from ingest", Samples: []Sample{counted}}}, nil
		}
		res, found := find(t, &Finder{Querier: s, Ingest: ingest}, query, time.Hour, false)
		require.Len(t, found, 1)
		require.Contains(t, found, want)
		require.EqualValues(t, 3, found[want].Lines())
		require.Empty(t, res.Warnings)
	}
	f(everything, Sample{Count: 3, Bytes: 42}, "from ingest")
	f(everything, Sample{Count: 2, Bytes: 28}, "order <_> placed")
	f(everything, Sample{Count: 6, Bytes: 84}, "order <_> placed") // The lines were pushed twice.
	f(everything, Sample{Count: 3}, "order <_> placed")            // An earlier release has counted them.
	f(everything+` |= "order"`, Sample{Count: 3, Bytes: 42}, "order <_> placed")
}

func TestTooManyTemplates(t *testing.T) {
	s := newShop()
	const lines = maxTemplates + 50
	for i := range lines {
		word := fmt.Sprintf("%c%c%cked ", 'a'+i%26, 'a'+i/26%26, 'a'+i/676)
		s.write("chat", time.Duration(i), "info", strings.Repeat(word, 2))
	}
	res, found := find(t, &Finder{Querier: s}, everything, time.Hour, false)
	require.Len(t, found, maxTemplates+1)
	require.EqualValues(t, 50, found["<_>"].Lines())
	require.Len(t, res.Warnings, 1)
	require.Contains(t, res.Warnings[0], "too many patterns")
}

// Streams that differ in a value have one pattern, and requests keep their path and bytes over a restart.
func TestPatternsFromIngest(t *testing.T) {
	before, err := NewStore(DefaultConfig(), 10)
	require.NoError(t, err)
	for _, pod := range []string{"1", "2"} {
		train := before.Stream("x", pod, labels.FromStrings("pod", pod))
		for _, line := range []string{"version 7", "pod " + pod, "GET /a/" + pod + " 200"} {
			train(Line{Text: []byte(line)})
		}
	}
	want := []Pattern{
		{Text: "GET /a/<_> <_>", Path: "/a/<_>", Samples: []Sample{{Count: 2, Bytes: 24}}},
		{Text: "pod <_>", Samples: []Sample{{Count: 2, Bytes: 10}}},
		{Text: "version <_>", Exact: "version 7", Samples: []Sample{{Count: 2, Bytes: 18}}},
	}
	require.Equal(t, want, before.Patterns("x", nil, 0, 1, 0))

	var saved bytes.Buffer
	require.NoError(t, before.Save(&saved))
	after, err := NewStore(DefaultConfig(), 10)
	require.NoError(t, err)
	require.NoError(t, after.Load(&saved, func(string, labels.Labels, int64, int64) bool { return true }))
	require.Equal(t, want, after.Patterns("x", nil, 0, 1, 0))
}
