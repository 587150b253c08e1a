package rules

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/grafana/regexp"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
)

const (
	errorLabel        = "__error__"
	errorDetailsLabel = "__error_details__"
)

var errUnwrapErrors = errors.New(`the expression filters or groups by the type of error after unwrap, ` +
	`so its lines cannot be looked up: write | __error__="" after unwrap`)

// lineSource describes the lines of a log query whose labels are selected, in the window that ends at the time of an
// evaluation, less the offset.
type lineSource struct {
	query          *syntax.LogQuery
	selected       selection
	window, offset time.Duration
	// unwraps is true if values of the lines are aggregated, and not the lines themselves.
	unwraps bool
	// crossed, unless it is nil, keeps the lines whose own value is beyond the threshold of the rule.
	crossed syntax.Stage
}

// sourceOf returns the source of the lines that the selected series of a range aggregation have counted.
func sourceOf(agg *syntax.RangeAggregation, sel selection) (lineSource, error) {
	if agg.Grouping != nil {
		sel = sel.below(*agg.Grouping)
	}
	q := &syntax.LogQuery{Matchers: agg.Query.Matchers, Stages: slices.Clone(agg.Query.Stages)}
	if u := agg.Unwrap; u != nil {
		isKey := func(name string) bool {
			return slices.ContainsFunc(sel.sortedKeys(), func(key labels.Labels) bool { return key.Has(name) })
		}
		if isKey(errorLabel) || isKey(errorDetailsLabel) || slices.ContainsFunc(u.Filters, namesError) {
			return lineSource{}, errUnwrapErrors
		}
		if !isKey(u.Label) { // All counted lines have the label, so the aggregation has removed it.
			sel = sel.below(syntax.Grouping{Without: true, Labels: []string{u.Label}})
		}
		for _, f := range slices.Concat([]syntax.LabelFilter{conversionFilter(u)}, u.Filters) {
			q.Stages = append(q.Stages, &syntax.LabelFilterStage{Filter: f})
		}
	}
	return lineSource{query: q, selected: sel, window: agg.Range, offset: agg.Offset, unwraps: agg.Unwrap != nil}, nil
}

// conversionFilter returns a filter that treats a line as unwrap does. It drops a line without the label, and sets an
// error if the value cannot be converted. Only the kind of that error differs.
func conversionFilter(u *syntax.Unwrap) syntax.LabelFilter {
	if u.Conversion == syntax.ConversionHash {
		return &syntax.StringFilter{Matcher: labels.MustNewMatcher(labels.MatchNotEqual, u.Label, "")}
	}
	zero := numberFilter(u)
	other := zero
	other.Op = syntax.CompareNotEqual
	converts := &syntax.OrFilter{Left: &other, Right: &zero}
	if u.IsTimestamp() { // A line without this label has its time as its value.
		return &syntax.OrFilter{Left: equals(u.Label, ""), Right: converts}
	}
	return converts
}

// numberFilter returns the filter for the lines whose unwrapped value is 0.
func numberFilter(u *syntax.Unwrap) syntax.NumberFilter {
	zero := syntax.NumberFilter{Name: u.Label, Op: syntax.CompareEqual, Text: "0"}
	switch u.Conversion {
	case "bytes":
		zero.Conversion, zero.Text = "bytes", "0B"
	case "duration", "duration_seconds":
		zero.Conversion, zero.Text = "duration", "0s"
	}
	return zero
}

// namesError reports whether a filter asks more about the error of a line than whether there is one.
func namesError(f syntax.LabelFilter) bool {
	switch f := f.(type) {
	case *syntax.StringFilter:
		m := f.Matcher
		return (m.Name == errorLabel || m.Name == errorDetailsLabel) && m.Value != "" && m.Value != ".+"
	case *syntax.AndFilter:
		return namesError(f.Left) || namesError(f.Right)
	case *syntax.OrFilter:
		return namesError(f.Left) || namesError(f.Right)
	}
	return false
}

// labelNames returns the names of the labels that are known to decide whether a line is selected.
func (s *lineSource) labelNames() []string {
	if !s.selected.grouping.Without {
		return slices.Clone(s.selected.grouping.Labels)
	}
	var names []string
	for _, key := range s.selected.keys {
		key.Range(func(l labels.Label) { names = append(names, l.Name) })
	}
	return names
}

// seriesLabels returns the labels of a line that decide whether it is selected.
func (s *lineSource) seriesLabels(line labels.Labels) labels.Labels {
	if s.selected.grouping.Without && line.Has(errorLabel) {
		// A counted line with an error would have failed the rule. So this error comes from a line_format that the
		// metric query has no need to run.
		line = labels.NewBuilder(line).Del(errorLabel, errorDetailsLabel).Labels()
	}
	return s.selected.key(line)
}

// filtered returns the log query for the lines that agree with one of the keys in the named labels.
func (s *lineSource) filtered(names []string) *syntax.LogQuery {
	q := &syntax.LogQuery{Matchers: slices.Clone(s.query.Matchers), Stages: slices.Clone(s.query.Stages)}
	if s.crossed != nil {
		q.Stages = append(q.Stages, s.crossed)
	}
	keepsStreamLabels := !slices.ContainsFunc(q.Stages, syntax.ChangesLabels)
	keys := s.selected.sortedKeys()
	var varying []string
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		values := valuesOf(keys, name)
		if m := valuesOrNone(name, values); m != nil && keepsStreamLabels {
			q.Matchers = append(q.Matchers, m)
		}
		if len(values) > 1 {
			varying = append(varying, name)
		} else {
			q.Stages = append(q.Stages, &syntax.LabelFilterStage{Filter: equals(name, values[0])})
		}
	}
	if len(varying) > 0 {
		q.Stages = append(q.Stages, &syntax.LabelFilterStage{Filter: anyOf(keys, varying)})
	}
	return q
}

func valuesOf(keys []labels.Labels, name string) []string {
	values := make([]string, len(keys))
	for i, key := range keys {
		values[i] = key.Get(name)
	}
	slices.Sort(values)
	return slices.Compact(values)
}

func equals(name, value string) syntax.LabelFilter {
	return &syntax.StringFilter{Matcher: labels.MustNewMatcher(labels.MatchEqual, name, value)}
}

// anyOf returns the filter for lines that agree with one of the keys in the named labels. The tree of its alternatives
// is balanced, since the parser limits the depth.
func anyOf(keys []labels.Labels, names []string) syntax.LabelFilter {
	if half := len(keys) / 2; half > 0 {
		return &syntax.OrFilter{Left: anyOf(keys[:half], names), Right: anyOf(keys[half:], names)}
	}
	f := equals(names[0], keys[0].Get(names[0]))
	for _, name := range names[1:] {
		f = &syntax.AndFilter{Left: f, Right: equals(name, keys[0].Get(name))}
	}
	return f
}

// valuesOrNone returns a matcher that spares the streams with other values of a label. A stream without the label may
// have it in its lines. It returns nil for a label that may replace that of a stream.
func valuesOrNone(name string, values []string) *labels.Matcher {
	if strings.HasSuffix(name, "_extracted") || strings.HasPrefix(name, "__") {
		return nil
	}
	var pattern strings.Builder
	for _, value := range values {
		pattern.WriteString(regexp.QuoteMeta(value) + "|")
	}
	m, _ := labels.NewMatcher(labels.MatchRegexp, name, pattern.String()) // nil for invalid UTF-8
	return m
}
