package patterns

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/sample"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// shop is a store in memory. It counts the lines that its scans return.
type shop struct {
	lines   *enginetest.Queryable
	scanned int
}

var noon = time.Date(2026, 3, 14, 12, 0, 0, 0, time.UTC).UnixNano()

func newShop() *shop { return &shop{lines: enginetest.New(enginetest.Options{})} }

func (s *shop) Query(ctx context.Context, p engine.Request) (engine.Result, error) {
	res, err := new(engine.Engine).Run(ctx, s.lines, p, engine.Limits{})
	streams, _ := res.Value.(engine.Streams)
	for _, stream := range streams {
		s.scanned += len(stream.Entries)
	}
	return res, err
}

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
	res, err := f.Find(tenant.Inject(t.Context(), "acme"), Request{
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
	const lines = 3 * sample.MaxLines / 2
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
	require.LessOrEqual(t, s.scanned, sample.MaxLines)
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

func TestMessageKeysOfATenant(t *testing.T) {
	s := newShop()
	s.write("orders", 0, "info", `{"event":"up","msg":"x"}`)
	for want, keys := range map[string][]string{
		`<_>"msg":"x"<_>`:          {"msg"},
		`<_>"event":"up"<_>`:       MessageKeys([]string{"msg"}, []string{"event"}, []string{"msg"}),
		`{"event":"up","msg":"x"}`: MessageKeys(nil, nil, nil),
	} {
		f := &Finder{Querier: s, Messages: func(string) []string { return keys }}
		_, found := find(t, f, everything, time.Hour, false)
		require.Contains(t, found, want)
	}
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

func TestErrorAfterTooManyTemplates(t *testing.T) {
	s := newShop()
	for i := range maxTemplates + 50 {
		word := fmt.Sprintf("%c%c%cked ", 'a'+i%26, 'a'+i/26%26, 'a'+i/676)
		s.write("chat", time.Duration(i), "info", strings.Repeat(word, 2))
	}
	s.write("chat", time.Minute, "error", "out of memory")
	_, found := find(t, &Finder{Querier: s}, everything, time.Hour, false)
	require.Len(t, found, maxTemplates+1)
	require.NotNil(t, found["out of memory"])
}

func TestPathsCountForTheLimit(t *testing.T) {
	s := newShop()
	const files = 15 * 15 * 15
	for i := range files {
		s.write("web", time.Duration(i), "info", fmt.Sprintf("GET /%c/%c/%c 200", 'a'+i%15, 'a'+i/15%15, 'a'+i/225))
		s.write("web", time.Duration(i), "info", "GET /z/z/health 200")
	}

	res, found := find(t, &Finder{Querier: s}, everything, time.Hour, false)
	require.LessOrEqual(t, len(found), maxTemplates)
	require.Len(t, res.Incomplete, 1)
	require.EqualValues(t, files, found["GET /z/z/health <_>"].Lines())
	require.EqualValues(t, 15, found["GET /o/o/<_> <_>"].Lines())
	var lines int64
	for _, p := range found {
		lines += p.Lines()
	}
	require.EqualValues(t, 2*files, lines)
}

func TestLimitDropsErrorsLast(t *testing.T) {
	one := func(text, level string, lines int64) Pattern {
		return Pattern{Text: text, Message: text, Level: level, Samples: []Sample{{Count: lines}}}
	}
	all := []Pattern{one("a", "info", 9), one("b", "info", 3), one("c", "info", 2), one("d", "error", 1)}
	kept, cut := limit(all, 2)
	require.True(t, cut)
	require.Equal(t, []Pattern{one("a", "info", 9), one("d", "error", 1), one("<_>", "info", 5)}, kept)
}
