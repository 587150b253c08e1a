package refeval

import (
	"cmp"
	"errors"
	"math"
	"math/big"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
)

// Sample is the value of a series at one timestamp.
type Sample struct {
	Labels labels.Labels
	Value  float64
	// Counted are the entries behind the value. Of an operator they are those of the first side that reads lines, and
	// of + those of both sides, so an entry may be listed twice.
	Counted []*Entry
}

var (
	// ErrLine is returned for a metric query that counts a line with an error, unless a filter has asked for it.
	ErrLine = errors.New("a line has an error")
	// ErrMatching is returned if an operator finds several matches, ErrDuplicate if a result has a label set twice.
	ErrMatching  = errors.New("several series match")
	ErrDuplicate = errors.New("a label set twice")
	// ErrUnsure is returned if the documentation does not define the result.
	ErrUnsure = errors.New("the documentation does not say")
)

// Metric evaluates metric queries over entries.
type Metric struct {
	Entries []Entry
	// InArrivalOrder is set if the store has the entries of each stream in their order here, also those of one timestamp.
	InArrivalOrder bool
	// Unread are the values that could not be parsed as numbers, sizes or durations.
	Unread []string
	taken  map[*syntax.RangeAggregation][]taken
}

// taken is the sample that a query extracts from an entry.
type taken struct {
	entry  *Entry
	time   int64
	labels labels.Labels
	value  float64
	// text is the value of the unwrapped label.
	text string
	err  error
}

// Select returns the entries of the streams that the matchers accept.
func Select(entries []Entry, matchers []*labels.Matcher) []Entry {
	var out []Entry
	for _, e := range entries {
		if !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(e.Stream.Get(m.Name)) }) {
			out = append(out, e)
		}
	}
	return out
}

// take runs the stages and the unwrap on all entries. The unwrapped label is removed, unless an aggregation groups by
// it: that of the range, or a sum around a sum or a rate.
func (q *Metric) take(agg *syntax.RangeAggregation, around *syntax.Grouping) []taken {
	if list, ok := q.taken[agg]; ok {
		return list
	}
	var list []taken
	selected := Select(q.Entries, agg.Query.Matchers)
	for i := range selected {
		l, kept := Run(agg.Query.Stages, &selected[i])
		if !kept && !l.Unsure {
			continue
		}
		t := taken{entry: &selected[i], time: selected[i].Timestamp, value: 1}
		if agg.Op == syntax.OpBytesOverTime || agg.Op == syntax.OpBytesRate {
			t.value = float64(len(l.Text))
		}
		if agg.Unwrap != nil {
			t.text = l.Labels[agg.Unwrap.Label]
			var ok bool
			if t.value, ok = l.unwrap(agg.Unwrap); !ok && !l.Unsure {
				continue
			}
		}
		if l.Labels[errorLabel] != "" && !l.handled {
			t.err = ErrLine
		}
		if l.Unsure || t.err == nil && l.Labels[detailsLabel] != "" {
			t.err = ErrUnsure // the text of the details depends on the parser, and would be a label of the series
		}
		q.Unread = append(q.Unread, l.unread...)
		asks := func(g *syntax.Grouping) bool {
			return g != nil && !g.Without && slices.Contains(g.Labels, agg.Unwrap.Label)
		}
		if agg.Unwrap != nil && !asks(agg.Grouping) && !asks(around) {
			l.drop(agg.Unwrap.Label)
		}
		t.labels = labels.FromMap(l.Labels)
		list = append(list, t)
	}
	if q.taken == nil {
		q.taken = map[*syntax.RangeAggregation][]taken{}
	}
	q.taken[agg] = list
	return list
}

// unwrap returns the value of a label, if the sample has one.
func (l *Line) unwrap(u *syntax.Unwrap) (float64, bool) {
	text := l.Labels[u.Label]
	if text == "" && u.Label == "__timestamp__" && u.Conversion == "" {
		text = big.NewRat(l.time, 1e9).FloatString(9)
	}
	if text == "" {
		return 0, false
	}
	if u.Conversion == syntax.ConversionHash {
		return 0, true
	}
	read := map[string]func(string) (float64, error){"": number, "bytes": bytes, "duration": seconds, "duration_seconds": seconds}[u.Conversion]
	v, err := read(text)
	if err != nil {
		l.unread = append(l.unread, text)
		l.fail("SampleExtractionErr")
		v = 0
	}
	for _, f := range u.Filters {
		if !l.holds(f) {
			return 0, false
		}
	}
	return v, true
}

// group returns the labels that a by or without clause keeps.
func group(l labels.Labels, g *syntax.Grouping) labels.Labels {
	b := labels.NewBuilder(l)
	if g.Without {
		return b.Del(g.Labels...).Labels()
	}
	return b.Keep(g.Labels...).Labels()
}

// window aggregates the samples of the range that ends at a timestamp; its start is excluded.
func (q *Metric) window(agg *syntax.RangeAggregation, at int64, around *syntax.Grouping) ([]Sample, error) {
	at -= int64(agg.Offset)
	start := at - int64(agg.Range)
	groups := map[string][]taken{}
	for _, t := range q.take(agg, around) {
		if t.time <= start || t.time > at {
			continue
		}
		if t.err != nil {
			return nil, t.err
		}
		if agg.Grouping != nil {
			t.labels = group(t.labels, agg.Grouping)
		}
		groups[t.labels.String()] = append(groups[t.labels.String()], t)
	}
	if agg.Op == syntax.OpAbsentOverTime {
		if len(groups) > 0 {
			return nil, nil
		}
		return []Sample{{Labels: absent(agg.Query.Matchers), Value: 1}}, nil
	}
	var out []Sample
	for _, list := range groups {
		slices.SortStableFunc(list, func(a, b taken) int {
			return cmp.Or(cmp.Compare(a.time, b.time), labels.Compare(a.entry.Stream, b.entry.Stream))
		})
		if !q.InArrivalOrder && dependsOnTies(agg, list) {
			return nil, ErrUnsure
		}
		if v, ok := overTime(agg, list, start, at); ok {
			s := Sample{Labels: list[0].labels, Value: v}
			for _, t := range list {
				s.Counted = append(s.Counted, t.entry)
			}
			out = append(out, s)
		}
	}
	return out, nil
}

// dependsOnTies reports whether an aggregation depends on the order of sorted samples that have the same timestamp
// and the same stream.
func dependsOnTies(agg *syntax.RangeAggregation, list []taken) bool {
	if agg.Op != syntax.OpFirstOverTime && agg.Op != syntax.OpLastOverTime && agg.Op != syntax.OpRateCounter {
		return false
	}
	for i := 1; i < len(list); i++ {
		isTie := list[i].time == list[i-1].time && labels.Equal(list[i].entry.Stream, list[i-1].entry.Stream)
		if isTie && (list[i].value != list[i-1].value || agg.Op == syntax.OpRateCounter) {
			return true
		}
	}
	return false
}

// absent returns the labels for which the selector requires one value.
func absent(matchers []*labels.Matcher) labels.Labels {
	m := map[string]string{}
	for _, matcher := range matchers {
		if matcher.Type == labels.MatchEqual {
			m[matcher.Name] = matcher.Value
		}
	}
	return labels.FromMap(m).WithoutEmpty()
}

// overTime returns the aggregated value of the samples of one series, which are sorted.
func overTime(agg *syntax.RangeAggregation, list []taken, start, end int64) (float64, bool) {
	values := make([]float64, len(list))
	for i, t := range list {
		values[i] = t.value
	}
	switch agg.Op {
	case syntax.OpCountOverTime, syntax.OpBytesOverTime, syntax.OpSumOverTime:
		return sum(values), true
	case syntax.OpRate, syntax.OpBytesRate:
		return sum(values) / agg.Range.Seconds(), true
	case syntax.OpRateCounter:
		return increase(list, start, end) / agg.Range.Seconds(), list[0].time < list[len(list)-1].time
	case syntax.OpAvgOverTime:
		return mean(values), true
	case syntax.OpMinOverTime:
		return slices.Min(numbersOrNaN(values)), true
	case syntax.OpMaxOverTime:
		return slices.Max(numbersOrNaN(values)), true
	case syntax.OpFirstOverTime:
		return values[0], true
	case syntax.OpLastOverTime:
		return values[len(values)-1], true
	case syntax.OpStdvarOverTime:
		return variance(values), true
	case syntax.OpStddevOverTime:
		return math.Sqrt(variance(values)), true
	case syntax.OpApproxCountDistinct:
		texts := map[string]bool{}
		for _, t := range list {
			texts[t.text] = true
		}
		return float64(len(texts)), true
	case syntax.OpQuantileOverTime:
		return quantile(*agg.Param, values), true
	}
	panic("BUG: unknown range aggregation " + agg.Op)
}

// exact calculates with fractions and returns the nearest float64. Values that are not finite are simply added.
func exact(values []float64, calculate func(sum, n *big.Rat) *big.Rat) float64 {
	total, plainly := new(big.Rat), 0.0
	for _, v := range values {
		plainly += v
		if v-v == 0 {
			total.Add(total, new(big.Rat).SetFloat64(v))
		}
	}
	if plainly-plainly != 0 {
		return plainly
	}
	v, _ := calculate(total, big.NewRat(int64(len(values)), 1)).Float64()
	return v
}

func sum(values []float64) float64 {
	return exact(values, func(sum, _ *big.Rat) *big.Rat { return sum })
}

func mean(values []float64) float64 {
	return exact(values, func(sum, n *big.Rat) *big.Rat { return sum.Quo(sum, n) })
}

// variance is that of a whole population.
func variance(values []float64) float64 {
	return exact(values, func(sum, n *big.Rat) *big.Rat {
		squares := new(big.Rat)
		for _, v := range values {
			d := new(big.Rat).SetFloat64(v)
			d.Sub(d, new(big.Rat).Quo(sum, n))
			squares.Add(squares, d.Mul(d, d))
		}
		return squares.Quo(squares, n)
	})
}

// quantile interpolates between the two nearest values, as Prometheus does.
func quantile(q float64, values []float64) float64 {
	slices.Sort(values)
	switch {
	case q < 0:
		return math.Inf(-1)
	case q > 1:
		return math.Inf(1)
	}
	rank := float64(q * float64(len(values)-1)) // The conversion forbids a fused multiply-add.
	low := int(rank)
	high := min(low+1, len(values)-1)
	return values[low] + (values[high]-values[low])*(rank-float64(low))
}

// increase returns the increase of a counter within a window. A value that decreases is a reset to zero. The increase
// is extrapolated to the edges of the window if they are about as near as the samples are to each other, else half as
// far, but never to a value below zero.
func increase(list []taken, start, end int64) float64 {
	var grown, gap float64
	for i := 1; i < len(list); i++ {
		if list[i].value < list[i-1].value {
			grown += list[i].value
		} else {
			grown += list[i].value - list[i-1].value
		}
		gap = max(gap, float64(list[i].time-list[i-1].time))
	}
	first, last := list[0], list[len(list)-1]
	span := float64(last.time - first.time)
	if span == 0 {
		return 0
	}
	reach := func(distance float64) float64 {
		if distance > 1.1*gap {
			return gap / 2
		}
		return distance
	}
	before := reach(float64(first.time - start))
	if grown > 0 && first.value >= 0 {
		before = min(before, span*first.value/grown)
	}
	return grown * (span + before + reach(float64(end-last.time))) / span
}

// numbersOrNaN returns the values that are not NaN, or all if there is no other. As in Prometheus, the least and the
// greatest value pass over NaN.
func numbersOrNaN(values []float64) []float64 {
	if numbers := slices.DeleteFunc(slices.Clone(values), math.IsNaN); len(numbers) > 0 {
		return numbers
	}
	return values
}
