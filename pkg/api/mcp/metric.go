package mcp

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	prommodel "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
)

// maxEvaluations limits the steps at which a query with short windows is evaluated.
const maxEvaluations = 3600

var (
	// leadingCall matches the beginning of an aggregation.
	leadingCall = regexp.MustCompile(`^[(\s]*(\w+)\s*(?:by|without)?\s*\(`)
	// variableWindows matches Grafana's variables in the place of a window, and the strings in which they are text.
	variableWindows = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|` + "`[^`]*`" + `|\[\$__(?:auto|interval|range)\]`)
)

// withWindows replaces Grafana's variables: $__auto and $__interval by a step, and $__range by the time range.
func (c *call) withWindows(query string, step time.Duration) string {
	return variableWindows.ReplaceAllStringFunc(query, func(match string) string {
		switch {
		case match == "[$__range]":
			return "[" + windowText(time.Duration(c.span.End-c.span.Start)) + "]"
		case match[0] == '[':
			return "[" + windowText(step) + "]"
		}
		return match
	})
}

func windowText(d time.Duration) string {
	if d%time.Millisecond != 0 {
		return fmt.Sprintf("%dns", d)
	}
	return prommodel.Duration(d).String()
}

// series is a series at the points of a result. A point without a value is NaN.
type series struct {
	labels labels.Labels
	points []float64
	// size is the sum of the absolute values, and peak the greatest of them.
	size float64
	peak float64
}

// leaps reports whether a point of the series is far from its median. If the points are counted lines, a missing point
// is 0, and the distance must be more than chance explains.
func (s *series) leaps(counted bool) bool {
	const factor, standardErrors = 3, 4
	var values []float64
	for _, v := range s.points {
		if !math.IsNaN(v) {
			values = append(values, math.Abs(v))
		} else if counted {
			values = append(values, 0)
		}
	}
	if len(values) == 0 {
		return false
	}

	slices.Sort(values)
	far := func(low, high float64) bool {
		return high > factor*low && (!counted || high-low > standardErrors*math.Sqrt(high))
	}
	median := values[len(values)/2]
	return far(values[0], median) || far(median, values[len(values)-1])
}

// metric lists the highest series of a query. Steps are whole seconds, and the last one ends with the time range. So
// the first one may begin before it.
func (c *call) metric(ctx context.Context) error {
	limit, length := c.args.number("limit", 10, 1, maxCounted), time.Duration(c.span.End-c.span.Start)
	most := time.Duration(c.args.number("points", 12, 1, 60))
	step := ((length - 1) / most).Truncate(time.Second) + time.Second
	points := int((length + step - 1) / step)
	c.span.Start = c.span.End - int64(points)*int64(step)
	c.out.span = c.span
	expr, counted, err := c.metricQuery(ctx, step)
	if err != nil {
		return err
	}
	fine := c.evaluationStep(expr, step)
	all, err := c.evaluateSeries(ctx, expr, step, fine, points)
	if err != nil {
		return err
	}
	c.out.list(len(all), "series", "aggregate them")
	if len(all) == 0 {
		return c.explainEmpty(ctx, expr)
	}
	c.notePoints(step, fine, points, counted)
	c.out.gapAdvice = "aggregate by fewer labels"
	return c.out.keep(c.seriesCandidates(all, counted), limit, func(i int) (string, error) {
		s := all[i]
		row := labelsText(s.labels, c.out.width())
		for _, v := range s.points {
			switch {
			case !math.IsNaN(v):
				row += " " + numberText(v)
			case counted:
				row += " 0"
			default:
				row += " -"
			}
		}
		if counted {
			row += "; total " + numberText(s.size)
		}
		return row, nil
	})
}

// seriesCandidates makes the series with a spike or a drop urgent, and also the series with the greatest sum.
func (c *call) seriesCandidates(all []series, counted bool) []candidate {
	out, largest := make([]candidate, len(all)), 0
	for i, s := range all {
		out[i] = ofLevel(labelsText(s.labels, c.out.width()/3), s.labels.Get(levelLabel))
		if s.leaps(counted) {
			out[i].urgency = critical
			out[i].about = "spikes or drops"
		}
		if s.size > all[largest].size {
			largest = i
		}
	}
	out[largest].urgency = indispensable
	return out
}

// metricQuery returns the query of the call. counted is set if it counts the lines of a search or a log query.
func (c *call) metricQuery(ctx context.Context, step time.Duration) (expr syntax.Expr, counted bool, err error) {
	if c.args.err != nil {
		return nil, false, c.args.err
	}
	text := c.withWindows(c.args.text("query"), step)
	if name := leadingCall.FindStringSubmatch(text); len(name) > 1 && syntax.IsAggregation(name[1]) {
		expr, err = syntax.Parse(text) // A search would take a broken metric query for words.
	} else {
		expr, err = c.translate(ctx, text, c.span)
	}
	if err != nil {
		return nil, false, err
	}
	query, counted := expr.(*syntax.LogQuery)
	if !counted && c.args.text("by") != "" {
		return nil, false, refuse(`the "by" argument cannot group a metric query: use sum by (...) in the query`)
	}
	if !counted {
		return expr, false, nil
	}
	label := ""
	if by := c.args.text("by"); by != "" {
		query, label = search.Field(query, by)
	} else if label, err = c.serviceLabel(ctx); err != nil {
		return nil, false, err
	}
	return engine.CountLines(query, step, label), true, nil
}

// evaluationStep returns a divisor of the step at which the windows of a query leave out no line. If there is none, the
// result is a sample.
func (c *call) evaluationStep(expr syntax.Expr, step time.Duration) time.Duration {
	window := step
	for _, r := range rangesOf(expr) {
		window = min(window, r.Range)
	}
	steps := (c.span.End - c.span.Start) / int64(step)
	for n := (step + window - 1) / window; int64(n) <= maxEvaluations/steps; n++ {
		if step%(n*time.Millisecond) == 0 {
			return step / n
		}
	}
	c.out.sampled = fmt.Sprintf("windows of %s skip most of each step: use [$__auto] instead", windowText(window))
	return step
}

func rangesOf(expr syntax.Expr) (out []*syntax.RangeAggregation) {
	syntax.Walk(expr, func(e syntax.Expr) {
		if r, ok := e.(*syntax.RangeAggregation); ok {
			out = append(out, r)
		}
	})
	return out
}

// evaluateSeries evaluates a query at the step fine, and returns the greatest value of each step. The series with the
// highest peaks come first.
func (c *call) evaluateSeries(
	ctx context.Context, expr syntax.Expr, step, fine time.Duration, points int,
) ([]series, error) {
	evaluated := c.span
	evaluated.Start += int64(fine)
	if err := c.afford(ctx, expr, widen(evaluated, expr)); err != nil {
		return nil, err
	}
	// The querier aligns steps to multiples of their length, and a window includes its end. An offset moves the windows
	// back to the time range of the call.
	text, shift := expr.String(), int64(fine)-c.span.End%int64(fine)
	for _, r := range rangesOf(expr) {
		r.Offset += time.Duration(shift + 1)
	}
	setClockBack(expr, time.Duration(shift))
	first, last := evaluated.Start+shift, evaluated.End+shift
	value, err := c.evaluate(ctx, engine.MetricRequest{
		Query: engine.Query{Text: text, Expr: expr, Start: first, End: last},
		Step:  fine,
	})
	matrix, _ := value.(engine.Matrix)
	all := make([]series, len(matrix))
	for i, found := range matrix {
		s := series{labels: found.Labels, points: slices.Repeat([]float64{math.NaN()}, points)}
		for _, p := range found.Points {
			at := (p.T*int64(time.Millisecond) - first) / int64(step)
			if at >= 0 && at < int64(points) && !math.IsNaN(p.V) {
				s.size += math.Abs(p.V)
				s.peak = max(s.peak, math.Abs(p.V))
				if !(s.points[at] >= p.V) {
					s.points[at] = p.V
				}
			}
		}
		all[i] = s
	}
	slices.SortStableFunc(all, func(a, b series) int {
		return cmp.Or(cmp.Compare(b.peak, a.peak), cmp.Compare(b.size, a.size))
	})
	return all, err
}

// notePoints says what the values of a row are.
func (c *call) notePoints(step, fine time.Duration, points int, counted bool) {
	ends := make([]string, points)
	for i := range ends {
		ends[i] = c.out.clock(c.span.Start+int64(i+1)*int64(step), time.TimeOnly)
	}
	what := "values at"
	if counted {
		what = fmt.Sprintf("lines in the %s before", windowText(step))
	} else if fine < step {
		what = fmt.Sprintf("maximum values in the %s before", windowText(step))
	}
	if times := strings.Join(ends, " "); len(times) <= c.out.width() {
		c.out.note("%s %s:", what, times)
	} else {
		c.out.note("%s %s, %s and so on to %s (one value per time step):", what, ends[0], ends[1], ends[points-1])
	}
}
