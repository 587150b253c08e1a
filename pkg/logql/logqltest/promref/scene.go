package promref

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"

	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/model"
)

// Scene has the same values as lines and as samples of Prometheus, and draws expressions over them.
type Scene struct {
	*rand.Rand
	// Entries are the lines that the store under test must hold.
	Entries []refeval.Entry
	series  []promql.Series
	window  time.Duration
}

// values has halves, which show how a function rounds, and dates around the ends of days, months and years.
var values = []float64{
	0, 1, -1, 0.5, -0.5, 2.5, -2.5, 0.49, 7, 1234.567, -1e-9, 1e15,
	86399.9, -86400.5, 951782400, 1704067199, 1709251199,
	math.Inf(1), math.Inf(-1), math.NaN(),
}

// NewScene draws series that have a value or a gap in each of some windows from begin on.
func NewScene(seed uint64, begin time.Time, window time.Duration, windows int) *Scene {
	s := &Scene{Rand: rand.New(rand.NewPCG(seed, 1)), window: window}
	for i := range 6 {
		names := labels.FromStrings("k", string(rune('a'+i)), "g", fmt.Sprint("g", i%2))
		stream := labels.NewBuilder(names).Set("app", "numbers").Labels()
		series, gaps := promql.Series{Metric: names}, 1+s.IntN(4)
		for n := range windows {
			if s.IntN(5) < gaps {
				continue
			}
			at, v := begin.Add(time.Duration(n)*window+time.Second), values[s.IntN(len(values))]
			series.Floats = append(series.Floats, promql.FPoint{T: at.UnixMilli(), F: v})
			entry := model.Entry{Timestamp: at.UnixNano(), Line: fmt.Sprint("v=", v)}
			s.Entries = append(s.Entries, refeval.Entry{Stream: stream, Entry: entry})
		}
		s.series = append(s.series, series)
	}
	return s
}

// Expr is an expression in which the letter X stands for the vector of the scene.
type Expr string

// LogQL returns the expression over the lines of the scene.
func (s *Scene) LogQL(e Expr) string {
	vector := fmt.Sprintf(`max_over_time({app="numbers"} | logfmt | unwrap v [%s]) by (k, g)`, s.window)
	return strings.ReplaceAll(string(e), "X", vector)
}

func (s *Scene) promQL(e Expr) string {
	return strings.ReplaceAll(string(e), "X", fmt.Sprintf("max_over_time(numbers[%s])", s.window))
}

// Draw returns a vector or a scalar of nested functions.
func (s *Scene) Draw() Expr {
	depth := 1 + s.IntN(4)
	if s.IntN(6) == 0 {
		return Expr(s.scalar(depth))
	}
	return Expr(s.vector(depth))
}

func (s *Scene) of(choices ...string) string { return choices[s.IntN(len(choices))] }

func (s *Scene) vector(depth int) string {
	if depth == 0 {
		return s.of("X", "X", "X", "X", "(X > 0)", "vector(time())", s.date()+"()")
	}
	v, n := s.vector(depth-1), s.scalar(depth-1)
	switch s.IntN(14) {
	case 0, 1, 2:
		return s.of("abs", "ceil", "floor", "round", "sgn", "sqrt", "exp", "ln", "log2", "log10") + "(" + v + ")"
	case 3:
		return s.of("round", "clamp_min", "clamp_max") + "(" + v + ", " + n + ")"
	case 4:
		return "clamp(" + v + ", " + n + ", " + s.scalar(depth-1) + ")"
	case 5:
		return s.date() + "(" + v + ")"
	case 6:
		return "absent(" + v + s.of("", " > 2", " == 7") + ")"
	case 7:
		sources := s.of("", `, "k"`, `, "g"`, `, "g", "k"`, `, "k", "none", "both"`)
		target := s.of(`, "both"`, `, "both"`, `, "k"`, `, "g"`)
		return "label_join(" + v + target + s.of(`, "-"`, `, ""`) + sources + ")"
	case 8:
		return "vector(" + n + ")"
	case 9:
		return s.of("sum", "min", "max", "count") + s.of("", " by (g)", " without (k)") + " (" + v + ")"
	case 10:
		return "(" + v + s.operator() + n + ")"
	case 11:
		return "(" + n + s.operator() + v + ")"
	case 12:
		return "(" + v + s.of(" and ", " or ", " unless ") + s.of("", "on () ", "on (g) ") + s.vector(depth-1) + ")"
	}
	return "(" + v + s.of(" / 3", " ^ 2", " % 7") + ")"
}

func (s *Scene) scalar(depth int) string {
	if depth == 0 || s.IntN(4) == 0 {
		return s.of("time()", "(time() % 7)", "0", "1", "-1", "0.5", "0.1", "10", "-2.5", "3600")
	}
	switch s.IntN(4) {
	case 0:
		return "scalar(" + s.vector(depth-1) + ")"
	case 1:
		return "scalar(" + s.of("min", "max", "count") + "(" + s.vector(depth-1) + "))"
	}
	op := s.of(" + ", " - ", " * ", " % ", " > bool ", " == bool ", " != bool ")
	return "(" + s.scalar(depth-1) + op + s.scalar(depth-1) + ")"
}

func (s *Scene) operator() string {
	return s.of(" + ", " - ", " * ", " % ", " > ", " <= ", " != ", " < bool ", " == bool ")
}

func (s *Scene) date() string {
	return s.of("minute", "hour", "day_of_week", "day_of_month", "month", "year")
}
