package difftest

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Answer runs a query on the implementation under test.
type Answer func(p Params) (engine.Value, error)

// DiffLogs runs a log query, also on the reference evaluator. It returns the difference between the results, "" if
// there is none.
func DiffLogs(entries []refeval.Entry, p Params, answer Answer) string {
	q := p.Expr.(*syntax.LogQuery)
	value, err := answer(p)
	if err != nil {
		return "error " + err.Error()
	}
	got := map[int64][]string{}
	for _, s := range value.(engine.Streams) {
		l := show(s.Labels.Map())
		for _, e := range s.Entries {
			got[e.Timestamp] = append(got[e.Timestamp], fmt.Sprintf("%q %s", e.Line, l))
		}
	}
	backward := p.Direction == model.Backward
	selected := refeval.Select(entries, q.Matchers)
	if backward {
		slices.Reverse(selected)
	}
	kept := 0
	for len(selected) > 0 && (p.Limit <= 0 || kept < p.Limit) {
		e, n := &selected[0], 1
		for n < len(selected) && selected[n].Timestamp == e.Timestamp {
			n++
		}
		equal := selected[:n]
		if selected = selected[n:]; e.Timestamp < p.Start || e.Timestamp >= p.End {
			continue
		}
		want, unsure := runAll(q.Stages, equal)
		if n = len(want); p.Limit > 0 {
			if unsure {
				return "" // how many lines count is uncertain from here on
			}
			n = min(n, p.Limit-kept) // The limit may keep any of the lines that have the same timestamp.
		}
		kept += n
		if g := got[e.Timestamp]; !unsure && (len(g) != n || !containsAll(want, g)) {
			return fmt.Sprintf("line %q\n of %s with %v\n want %d of %s\n got  %s", e.Line, e.Stream, e.Metadata, n, want, g)
		}
		delete(got, e.Timestamp)
	}
	if len(got) > 0 {
		return fmt.Sprintf("%d lines too many: %v", len(got), got)
	}
	return ""
}

// runAll returns the lines that stages make of entries, and whether the result for any entry is not defined.
func runAll(stages []syntax.Stage, entries []refeval.Entry) (lines []string, unsure bool) {
	for i := range entries {
		l, ok := refeval.Run(stages, &entries[i])
		if ok {
			lines = append(lines, fmt.Sprintf("%q %s", l.Text, show(l.Labels)))
		}
		unsure = unsure || l.Unsure
	}
	return lines, unsure
}

// containsAll reports whether a list has each item of a part at least as often as the part has it.
func containsAll(list, part []string) bool {
	counts := map[string]int{}
	for _, item := range list {
		counts[item]++
	}
	return !slices.ContainsFunc(part, func(item string) bool {
		counts[item]--
		return counts[item] < 0
	})
}

func show(l map[string]string) string {
	if l["__error_details__"] != "" {
		l["__error_details__"] = "*"
	}
	return labels.FromMap(l).WithoutEmpty().String()
}

// DiffMetric is DiffLogs for a metric query.
func DiffMetric(entries []refeval.Entry, p Params, answer Answer) string {
	m := &refeval.Metric{Entries: entries, InArrivalOrder: p.InArrivalOrder}
	expr := p.Expr.(syntax.SampleExpr)
	if p.Instant {
		p.Start = p.End
	}
	want := map[string]float64{}
	var fault error
	for at := p.Start; at <= p.End && fault == nil; at += max(int64(p.Step), 1) {
		samples, _, err := m.At(expr, at)
		fault = err
		for _, s := range samples {
			key := fmt.Sprint(at/1e6, " ", s.Labels)
			if _, ok := want[key]; ok {
				fault = refeval.ErrDuplicate
			}
			want[key] = s.Value
		}
	}
	if errors.Is(fault, refeval.ErrUnsure) {
		return ""
	}
	value, err := answer(p)
	switch {
	case errors.Is(fault, refeval.ErrLine) && err != nil && len(m.Unread) > 0 && !names(err.Error(), m.Unread):
		return fmt.Sprintf("want an error that names one of %q: %s", m.Unread, err)
	case errors.Is(fault, refeval.ErrLine):
		return "" // an error in data that the query does not use may go unnoticed
	case fault != nil && err == nil:
		return "want an error: " + fault.Error()
	case fault != nil, errors.Is(err, engine.ErrDuplicateSeries) && strings.Contains(expr.String(), "label_replace"):
		return ""
	case err != nil:
		return "error " + err.Error()
	}
	got := points(value)
	if a, ok := expr.(*syntax.VectorAggregation); ok && a.Param != nil {
		// Which of equal values are kept may depend on their last digits.
		want, got = ranks(want), ranks(got)
	}
	// One line more or less moves a time by too small a part of the seconds since 1970.
	ofTimes := syntax.UnwrapsTimestamp(expr)
	for key, w := range want {
		g, ok := got[key]
		if !ok || !near(w, g) || (ofTimes && math.Abs(w-g) > 1e-6+1e-14*math.Abs(w) && math.Abs(w) < 1e10) {
			return fmt.Sprintf("%s: want %v, got %v %v\n all that is wanted: %v\n all there is: %v", key, w, g, ok, clip(want), clip(got))
		}
		delete(got, key)
	}
	if len(got) > 0 {
		return fmt.Sprintf("%d samples too many: %v\n all that is wanted: %v", len(got), clip(got), clip(want))
	}
	return ""
}

// names reports whether the error for a value that could not be parsed quotes it. Other errors need not. The reference
// evaluator stops at its first error, which may be in another part of the query, and then has no value.
func names(err string, unread []string) bool {
	plain := func(s string) string { return strings.ReplaceAll(s, `\`, "") }
	return !strings.Contains(err, "SampleExtractionErr") && !strings.Contains(err, "LabelFilterErr") ||
		slices.ContainsFunc(unread, func(v string) bool {
			_, asDuration := time.ParseDuration(v) // which quotes bytes beyond ASCII in its own way
			return strings.Contains(plain(err), plain(strconv.Quote(v))) ||
				asDuration != nil && strings.Contains(err, asDuration.Error())
		})
}

func clip(v any) string {
	s := fmt.Sprint(v)
	return s[:min(len(s), 1500)]
}

func near(a, b float64) bool {
	if odd := func(v float64) bool { return math.IsNaN(v) || math.IsInf(v, 0) }; odd(a) && odd(b) {
		return true // 0/0 and 1/0 are one rounding apart
	}
	return math.Abs(a-b) <= 1e-7*max(1, math.Abs(a), math.Abs(b))
}

// ranks replaces the labels of each value by its rank among the values of its timestamp.
func ranks(values map[string]float64) map[string]float64 {
	at := map[string][]float64{}
	for key, v := range values {
		instant, _, _ := strings.Cut(key, " ")
		at[instant] = append(at[instant], v)
	}
	out := map[string]float64{}
	for instant, list := range at {
		slices.Sort(list)
		for i, v := range list {
			out[fmt.Sprint(instant, " ", i)] = v
		}
	}
	return out
}

func points(v engine.Value) map[string]float64 {
	out := map[string]float64{}
	var series []engine.Series
	switch v := v.(type) {
	case engine.Matrix:
		series = v
	case engine.Vector:
		series = v
	case engine.Scalar:
		series = []engine.Series{{Points: []engine.Point{engine.Point(v)}}}
	}
	for _, s := range series {
		for _, p := range s.Points {
			out[fmt.Sprint(p.T, " ", s.Labels)] = p.V
		}
	}
	return out
}

// RandomParams returns a random query over lines that start at begin and cover span.
func RandomParams(r refeval.Random, begin int64, span time.Duration) (Params, error) {
	p := Params{Start: begin, End: begin + int64(span)}
	metric := r.IntN(2) == 0
	if p.Text = r.LogQuery(); metric {
		p.Text = r.MetricQuery(r.IntN(1 + r.IntN(4)))
		switch r.IntN(8) {
		case 0:
			p.Text = r.Ranked()
		case 1:
			p.Text, _ = r.Panel()
		}
	} else if r.IntN(8) == 0 {
		p.Text += " " + r.IdleStage()
	}
	var err error
	if p.Expr, err = syntax.Parse(p.Text); err != nil {
		return p, err
	}
	if metric {
		p.Step = time.Duration(10+r.IntN(90)) * time.Second
		if p.Instant = r.IntN(3) == 0; p.Instant {
			p.End -= r.Int64N(int64(span)/2) / 1e9 * 1e9
		}
		return p, nil
	}
	p.Limit, p.Direction = []int{0, 0, 1, 3, 10}[r.IntN(5)], []model.Direction{model.Forward, model.Backward}[r.IntN(2)]
	if r.IntN(3) == 0 {
		p.Start += r.Int64N(int64(span) / 2)
	}
	return p, nil
}

// Diff runs a query of either kind.
func Diff(entries []refeval.Entry, p Params, answer Answer) string {
	if _, ok := p.Expr.(*syntax.LogQuery); ok {
		return DiffLogs(entries, p, answer)
	}
	return DiffMetric(entries, p, answer)
}
