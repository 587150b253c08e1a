package logdiff

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
)

// Row is a difference. Now and Other are shares of the lines of its service; for numbers they are 95th percentiles.
type Row struct {
	Kind    string  `json:"kind"`
	Service string  `json:"service"`
	Name    string  `json:"name"`
	Value   string  `json:"value"`
	Level   string  `json:"level,omitempty"`
	Lines   int64   `json:"lines"`
	Now     float64 `json:"now"`
	Other   float64 `json:"other"`
	// OtherLines is the number of lines in the other time range.
	OtherLines int64 `json:"other_lines"`
	// With are fields that nearly all of these lines have in common, unlike most other lines of the service.
	With []string `json:"with,omitempty"`
	// Since is the first time at which the value left the range of the other time, in nanoseconds since 1970.
	Since string `json:"since"`
	// Course is the number of lines in equal parts of the other time and then of this one; for numbers, the 95th percentile
	// in thousandths of the maximum.
	Course []int64 `json:"course"`
	// Spread and OtherSpread are the histograms of numbers in both times: shares in buckets of equal width, on a logarithmic
	// scale for a wide range.
	Spread      []float64 `json:"spread,omitempty"`
	OtherSpread []float64 `json:"other_spread,omitempty"`
	LogQL       string    `json:"logql"`

	since int64
	moved float64
	found []int32 // indexes of its lines, ascending
}

const (
	// minLines is the minimum number of lines of a difference.
	minLines = 5
	// standardErrors is the minimum difference between two shares that counts as significant, in standard errors.
	standardErrors = 4
	// same is the share of common lines from which two rows are merged.
	same = 0.9
)

// rows returns the differences: new values first, by the time of their first line, then the largest changes.
func (t *featureTable) rows() []*Row {
	var out []*Row
	for _, s := range t.order {
		var list []*Row
		if s.now+s.other >= 2*minLines {
			for _, f := range s.list {
				if r := t.compare(s, f); r != nil {
					list = append(list, r)
				}
			}
			list = merge(list)
			for _, f := range s.order {
				if r := t.compareNumbers(s, f); r != nil {
					list = append(list, r)
				}
			}
			for _, r := range list {
				r.With = t.common(s, r)
			}
		}
		out = append(out, list...)
	}
	slices.SortStableFunc(out, func(a, b *Row) int {
		newA, newB := a.Other == 0 && a.Kind != kindNumber, b.Other == 0 && b.Kind != kindNumber
		switch {
		case newA != newB:
			return cmp.Compare(rank(newB), rank(newA))
		case newA:
			return cmp.Compare(a.since, b.since)
		}
		return cmp.Compare(b.moved, a.moved)
	})
	return out
}

func rank(first bool) int {
	if first {
		return 1
	}
	return 0
}

// compare returns a row for a value if its share changed significantly, and by more than it varied within the other time.
func (t *featureTable) compare(s *service, f *feature) *Row {
	rare := f.isRareWarning()
	if f.field.many || f.field.number && len(f.field.values) > categories || s.now == 0 || len(f.lines) < minLines && !rare {
		return nil
	}
	now, other := s.shares(f)
	both := float64(f.now+f.other) / float64(s.now+s.other)
	each := float64(f.now+f.other) / float64(len(f.lines)) // lines for one that was read
	deviation := math.Sqrt(each * both * (1 - both) * (1/float64(s.now) + 1/float64(max(1, s.other))))
	if s.other > 0 && !rare && math.Abs(now-other) < standardErrors*deviation && !(f.other == 0 && float64(f.now) >= each*minLines+3*float64(s.now)/float64(s.other)) {
		return nil
	}
	low, high := t.within(s, f)
	if now >= low && now <= high {
		return nil
	}
	if f.other == 0 && f.now <= t.churn(f) {
		return nil // the field regularly has new values
	}
	r := t.row(s, f)
	if f.other > 0 {
		r.since = t.sinceWhen(s, f, low, high)
		r.Since = strconv.FormatInt(r.since, 10)
	}
	return r
}

// shares returns the shares of the service's lines that have a value, in both times.
func (s *service) shares(f *feature) (now, other float64) {
	return float64(f.now) / float64(max(1, s.now)), float64(f.other) / float64(max(1, s.other))
}

func (t *featureTable) row(s *service, f *feature) *Row {
	now, other := s.shares(f)
	return &Row{
		Kind: f.field.kind, Service: s.name, Name: f.field.name, Value: f.value, Lines: f.now, OtherLines: f.other, Now: now, Other: other, Course: f.parts[:],
		LogQL: t.logQL(s, f), moved: math.Abs(now - other), since: f.first, Since: strconv.FormatInt(f.first, 10), Level: levelOf(f), found: f.lines,
	}
}

// patterns returns a row for each pattern, those with the most lines first.
func (t *featureTable) patterns() []*Row {
	var out []*Row
	for _, s := range t.order {
		for _, f := range s.list {
			if f.field.kind == kindPattern {
				out = append(out, t.row(s, f))
			}
		}
	}
	slices.SortStableFunc(out, func(a, b *Row) int { return cmp.Compare(b.Lines+b.OtherLines, a.Lines+a.OtherLines) })
	return out
}

// hasPattern reports whether the service has lines with the pattern of a row.
func (t *featureTable) hasPattern(r *Row) bool {
	s := t.services[r.Service]
	return s != nil && s.fields[r.Name] != nil && slices.ContainsFunc(s.list, func(f *feature) bool { return f.field.kind == kindPattern && f.value == r.Value })
}

// isRareWarning reports whether a value is the message of a new warning or error. A single one is enough: it may be the cause
// of all that follows.
func (f *feature) isRareWarning() bool {
	if f.field.kind != kindPattern || f.other > 0 {
		return false
	}
	return isWrong(levelOf(f))
}

func isWrong(level string) bool {
	return level != "" && slices.Contains(strings.Split(wrongLevels, "|"), level)
}

// within returns the minimum and maximum share of a value in tenths of the other time.
func (t *featureTable) within(s *service, f *feature) (low, high float64) {
	low, high = math.Inf(1), math.Inf(-1)
	const tenths = 10
	for i := range tenths {
		var lines, all int64
		for p := i * t.other / tenths; p < (i+1)*t.other/tenths; p++ {
			lines, all = lines+f.parts[p], all+s.parts[p]
		}
		if all >= 4*minLines*t.weight {
			low, high = min(low, float64(lines)/float64(all)), max(high, float64(lines)/float64(all))
		}
	}
	return low, high
}

// churn returns the number of lines of the most frequent value that was new in the second half of the other time, if new
// values are usual for the field.
func (t *featureTable) churn(f *feature) int64 {
	var largest int64
	n := 0
	for _, id := range f.field.values {
		if one := f.field.service.list[id]; one.other > 0 && one.fresh {
			n++
			largest = max(largest, one.other)
		}
	}
	if n < 3 {
		return 0
	}
	// This time may be longer than half of the other.
	return int64(2 * float64(largest) * max(1, 2*float64(t.req.Now.length())/float64(t.req.Other.length())))
}

// sinceWhen returns the start of the first part whose share is outside the range of the other time, and that has at least
// half of the change.
func (t *featureTable) sinceWhen(s *service, f *feature, low, high float64) int64 {
	now, other := s.shares(f)
	n, half := parts-t.other, math.Abs(now-other)/2
	for p := t.other; p < parts; p++ {
		share := float64(f.parts[p]) / float64(max(1, s.parts[p]))
		if s.parts[p] >= minLines*t.weight && (share < low || share > high) && math.Abs(share-other) >= half {
			return t.req.Now.Start + t.req.Now.length()*int64(p-t.other)/int64(n)
		}
	}
	return t.req.Now.Start
}

// levelOf returns the level that most lines of a value have.
func levelOf(f *feature) string {
	best := ""
	for level, n := range f.levels {
		if n > f.levels[best] || n == f.levels[best] && level < best {
			best = level
		}
	}
	if 2*f.levels[best] < f.now+f.other {
		return ""
	}
	return best
}

// compareNumbers returns a row for a field whose distribution of numbers changed.
func (t *featureTable) compareNumbers(s *service, f *field) *Row {
	if !f.number || len(f.values) <= categories {
		return nil
	}
	var now, first, second []float64
	var course [parts][]float64
	for _, one := range f.samples {
		l := &t.lines[one.line]
		course[l.part] = append(course[l.part], one.value)
		switch {
		case l.now:
			now = append(now, one.value)
		case int(l.part) < t.other/2:
			first = append(first, one.value)
		default:
			second = append(second, one.value)
		}
	}
	other := slices.Concat(first, second)
	if len(now) < 10*minLines || len(other) < 10*minLines {
		return nil
	}
	for _, list := range [][]float64{now, other, first, second} {
		slices.Sort(list)
	}
	distance, at := farthest(now, other)
	chance := 1.9 * math.Sqrt(float64(len(now)+len(other))/float64(len(now))/float64(len(other)))
	usual, _ := farthest(first, second)
	p95, before := quantile(now, 0.95), quantile(other, 0.95)
	if distance < chance || distance < 2*usual || math.Abs(p95-before) < 0.2*math.Abs(before) {
		return nil
	}
	r := &Row{
		Kind: kindNumber, Service: s.name, Name: f.name, Lines: int64(len(now)) * t.weight, OtherLines: int64(len(other)) * t.weight, Now: p95, Other: before, Course: heights(course[:]),
		moved: distance, since: t.req.Now.Start,
	}
	r.Spread, r.OtherSpread = histograms(now, other)
	high := p95 > before
	limit := at
	if high {
		limit = max(at, before)
	}
	for _, one := range f.samples {
		if l := &t.lines[one.line]; l.now && (high && one.value > limit || !high && one.value <= limit) {
			r.found = append(r.found, one.line)
			if r.since == t.req.Now.Start || l.at < r.since {
				r.since = l.at
			}
		}
	}
	r.Since = strconv.FormatInt(r.since, 10)
	unwrap := f.name
	if f.isDuration() {
		unwrap = "duration(" + f.name + ")"
	}
	r.LogQL = fmt.Sprintf("quantile_over_time(0.95, %s | unwrap %s [$__auto]) by (%s)", t.parsed(s, f.parser), unwrap, s.label)
	return r
}

// heights returns the 95th percentile of each list, in thousandths of the maximum.
func heights(lists [][]float64) []int64 {
	out, most := make([]int64, len(lists)), 0.0
	values := make([]float64, len(lists))
	for i, list := range lists {
		if len(list) > 0 {
			slices.Sort(list)
			values[i] = max(0, quantile(list, 0.95))
			most = max(most, values[i])
		}
	}
	for i, v := range values {
		if most > 0 {
			out[i] = int64(1000 * v / most)
		}
	}
	return out
}

// histograms returns the distributions of two sorted lists, with the same buckets. Outliers, the highest and lowest
// hundredth, are in the outer buckets.
func histograms(a, b []float64) (x, y []float64) {
	const classes = 24
	low, high := min(quantile(a, 0.01), quantile(b, 0.01)), max(quantile(a, 0.99), quantile(b, 0.99))
	scale := func(v float64) float64 { return v }
	if low > 0 && high > 20*low {
		scale = math.Log
	}
	from, width := scale(low), scale(high)-scale(low)
	count := func(list []float64) []float64 {
		out := make([]float64, classes)
		for _, v := range list {
			i := 0
			if width > 0 {
				i = int(classes * (scale(max(low, min(high, v))) - from) / width)
			}
			out[min(i, classes-1)] += 1 / float64(len(list))
		}
		for i, v := range out {
			out[i] = math.Round(v*1e4) / 1e4
		}
		return out
	}
	return count(a), count(b)
}

// isDuration reports whether the values of a field have units of time.
func (f *field) isDuration() bool {
	for v := range f.values {
		_, err := strconv.ParseFloat(v, 64)
		return err != nil
	}
	return false
}

// farthest returns the greatest difference between the cumulative distributions of two sorted lists (Kolmogorov-Smirnov
// distance), and the number at which it occurs.
func farthest(a, b []float64) (distance, at float64) {
	if len(a) == 0 || len(b) == 0 {
		return 0, 0
	}
	for i, j := 0, 0; i < len(a) && j < len(b); {
		v := min(a[i], b[j])
		for i < len(a) && a[i] == v {
			i++
		}
		for j < len(b) && b[j] == v {
			j++
		}
		if d := math.Abs(float64(i)/float64(len(a)) - float64(j)/float64(len(b))); d > distance {
			distance, at = d, v
		}
	}
	return distance, at
}

func quantile(sorted []float64, q float64) float64 {
	return sorted[min(len(sorted)-1, int(q*float64(len(sorted))))]
}

// merge deduplicates rows about the same lines: it keeps the most specific one.
func merge(list []*Row) []*Row {
	priority := func(r *Row) int { return 4*rank(r.Kind == kindPattern) + 2*rank(r.Other == 0) + rank(!isLevel(r.Name)) }
	slices.SortStableFunc(list, func(a, b *Row) int { return cmp.Compare(priority(b), priority(a)) })
	var out []*Row
next:
	for _, r := range list {
		for _, known := range out {
			if common := overlap(r.found, known.found); float64(common) >= same*float64(len(r.found)+len(known.found)-common) {
				continue next
			}
		}
		out = append(out, r)
	}
	return out
}

// overlap counts the common elements of two ascending lists.
func overlap(a, b []int32) (common int) {
	for len(a) > 0 && len(b) > 0 {
		switch {
		case a[0] < b[0]:
			a = a[1:]
		case a[0] > b[0]:
			b = b[1:]
		default:
			common++
			a, b = a[1:], b[1:]
		}
	}
	return common
}

// common returns the fields that nearly all lines of a row have, and less than half of the others.
func (t *featureTable) common(s *service, r *Row) []string {
	counts := map[int32]int64{}
	var all int64
	for _, i := range r.found {
		if l := &t.lines[i]; l.now {
			all += l.weight
			for _, id := range t.features[l.from:l.to] {
				counts[id] += l.weight
			}
		}
	}
	var out []string
	for id, n := range counts {
		f := s.list[id]
		if f.field.kind != kindValue || f.field.name == r.Name || all < minLines || float64(n) < same*float64(all) || isLevel(f.field.name) {
			continue
		}
		if rest := s.now - all; float64(f.now-n) < 0.5*float64(rest) && f.now*2 < s.now+all {
			out = append(out, f.field.name+"="+f.value)
		}
	}
	slices.Sort(out)
	return out[:min(3, len(out))]
}

func isLevel(name string) bool {
	return name == "detected_level" || name == "level" || name == "severity" || name == "lvl"
}

// logQL returns the query that finds the lines of a value.
func (t *featureTable) logQL(s *service, f *feature) string {
	if f.field.kind == kindPattern {
		if !strings.Contains(f.value, "<_>") {
			return fmt.Sprintf("%s |= %s", t.selected(s), strconv.Quote(f.value))
		}
		if f.value == "<_>" {
			return t.selected(s) + ` |> "<_>"`
		}
		pattern := strings.TrimSuffix(strings.TrimPrefix(f.value, "<_>"), "<_>")
		return fmt.Sprintf("%s |> %s", t.selected(s), strconv.Quote("<_>"+pattern+"<_>"))
	}
	return fmt.Sprintf("%s | %s=%s", t.parsed(s, f.field.parser), f.field.name, strconv.Quote(f.value))
}

// selected is the query of the request for one service alone.
func (t *featureTable) selected(s *service) string {
	if len(t.order) == 1 || s.name == "" {
		return t.req.Query
	}
	// Other matchers of this label match the name, too.
	matchers := slices.DeleteFunc(slices.Clone(t.req.Expr.Matchers), func(m *labels.Matcher) bool { return m.Name == s.label })
	q := syntax.LogQuery{Matchers: append(matchers, labels.MustNewMatcher(labels.MatchEqual, s.label, s.name)), Stages: t.req.Expr.Stages}
	return q.String()
}

func (t *featureTable) parsed(s *service, parser string) string {
	q := t.selected(s)
	if parser != "" && !strings.Contains(t.req.Query, "| "+parser) {
		q += " | " + parser
	}
	return q
}
