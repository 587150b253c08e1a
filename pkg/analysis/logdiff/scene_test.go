package logdiff

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// half is the length of each of the two time ranges of a scene, in seconds.
const half = 1200

// scene has the lines of 40 minutes. The last 20 minutes are compared with the first 20.
type scene struct {
	t     *testing.T
	src   *enginetest.Queryable
	rnd   *rand.Rand
	count int64
}

func newScene(t *testing.T) *scene {
	return &scene{t: t, src: enginetest.New(enginetest.Options{}), rnd: rand.New(rand.NewPCG(5, 6))}
}

// put writes a line at a second of the scene. Its level is the first one that it names.
func (s *scene) put(service string, second float64, line string) {
	level := "unknown"
	for _, name := range []string{"error", "emerg", "warn", "info"} {
		if strings.Contains(line, "level="+name) || strings.Contains(line, strings.ToUpper(name)+" ") {
			level = name
		}
	}
	s.count++
	s.src.Add(labels.FromStrings("service_name", service, "env", "prod"), model.Entry{
		Timestamp: start.UnixNano() + int64(second*1e9) + s.count,
		Line:      line,
		Metadata:  []model.Pair{{Name: levelLabel, Value: level}},
	})
}

// every writes a line every step seconds in [from, to).
func (s *scene) every(service string, step, from, to float64, line string) {
	s.each(service, step, from, to, func(bool) string { return line })
}

// each is every with a function that makes the line, given whether it is in the time to explain.
func (s *scene) each(service string, step, from, to float64, line func(now bool) string) {
	for at := from; at < to; at += step {
		s.put(service, at, line(at >= half))
	}
}

// compare compares the two time ranges, and returns the rows and the last progress.
func (s *scene) compare(lookEarlier bool) (rows []*Row, progress Progress) {
	s.t.Helper()
	expr, err := syntax.ParseLog(`{env="prod"}`)
	require.NoError(s.t, err)
	middle := start.Add(half * time.Second).UnixNano()
	req := Request{
		Query: `{env="prod"}`,
		Expr:  expr,
		Limit: 50,
		Now:   TimeRange{middle, middle + half*1e9},
		Other: TimeRange{start.UnixNano(), middle},

		LookEarlier: lookEarlier,
	}
	require.NoError(s.t, Compare(s.t.Context(), querier{s.src}, req, func(v any) error {
		if r, ok := v.(*Row); ok {
			rows = append(rows, r)
		} else {
			progress = v.(Progress)
		}
		return nil
	}))
	return rows, progress
}

// rows compares the two time ranges, and requires that the query of each row finds what the row reports.
func (s *scene) rows() []*Row {
	s.t.Helper()
	rows, _ := s.compare(false)
	middle, end := start.UnixNano()+half*1e9, start.UnixNano()+2*half*1e9
	for _, r := range rows {
		switch {
		case strings.HasPrefix(r.LogQL, "quantile_over_time"):
			query := strings.Replace(r.LogQL, "$__auto", "20m", 1)
			require.InEpsilon(s.t, r.Now, s.value(query, end), 0.05, r.LogQL)
		case r.Kind != kindNumber && s.count <= maxLines:
			query := "sum(count_over_time(" + r.LogQL + " [20m]))"
			require.EqualValues(s.t, r.Lines, s.value(query, end), r.LogQL)
			require.EqualValues(s.t, r.OtherLines, s.value(query, middle), r.LogQL)
		}
	}
	return rows
}

// value returns the result of an instant query, which is 0 if there is no series.
func (s *scene) value(query string, at int64) float64 {
	s.t.Helper()
	expr, err := syntax.Parse(query)
	require.NoError(s.t, err, query)
	params := difftest.Params{Text: query, Expr: expr, Start: at, End: at, Instant: true}
	res, err := querier{s.src}.Query(s.t.Context(), params.Request())
	require.NoError(s.t, err, query)
	for _, series := range res.Value.(engine.Vector) {
		return series.Points[0].V
	}
	return 0
}

// requireRows requires the rows, each written as "service change name=value".
func (s *scene) requireRows(want ...string) []*Row {
	s.t.Helper()
	var got []string
	rows := s.rows()
	for _, r := range rows {
		got = append(got, fmt.Sprintf("%s %s %s=%s", r.Service, r.Change, r.Name, r.Value))
	}
	require.Equal(s.t, want, got)
	return rows
}

// pick returns the second value in the time to explain, and the first one before.
func pick[T any](now bool, before, after T) T {
	if now {
		return after
	}
	return before
}
