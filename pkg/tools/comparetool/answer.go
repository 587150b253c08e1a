package comparetool

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"logstore/internal/truncate"
	"logstore/pkg/tools/client"
)

// item is a log line or a point of a series.
type item struct {
	nanos  int64
	line   string
	labels map[string]string
	// series is the text of the labels.
	series string
	value  float64
}

// answer is the answer of one store.
type answer struct {
	resultType string
	// items are sorted by compareItems, so the order of the response does not count.
	items []item
	// limited is set if the limit may have cut off older lines.
	limited  bool
	took     time.Duration
	warnings []string
	err      error
}

func compareItems(a, b item) int {
	return cmp.Or(cmp.Compare(a.nanos, b.nanos), strings.Compare(a.line, b.line), strings.Compare(a.series, b.series))
}

func itemsOf(result *client.Result) (items []item) {
	addSeries := func(metric model.Metric, points ...model.SamplePair) {
		labels := make(map[string]string, len(metric))
		for name, value := range metric {
			labels[string(name)] = string(value)
		}
		series := client.FormatLabels(labels)
		for _, p := range points {
			point := item{nanos: p.Timestamp.UnixNano(), labels: labels, series: series, value: float64(p.Value)}
			items = append(items, point)
		}
	}

	for _, e := range result.Entries() {
		series := client.FormatLabels(e.Labels)
		items = append(items, item{nanos: e.Timestamp, line: e.Line, labels: e.Labels, series: series})
	}
	for _, s := range result.Matrix {
		if s != nil {
			addSeries(s.Metric, s.Values...)
		}
	}
	for _, s := range result.Vector {
		if s != nil {
			addSeries(s.Metric, model.SamplePair{Timestamp: s.Timestamp, Value: s.Value})
		}
	}
	if s := result.Scalar; s != nil {
		addSeries(nil, model.SamplePair{Timestamp: s.Timestamp, Value: s.Value})
	}
	slices.SortFunc(items, compareItems)
	return items
}

// withoutLabels returns the answer without the labels that drop selects.
func (a answer) withoutLabels(drop func(it item, name, value string) bool) answer {
	a.items = slices.Clone(a.items)
	for i, it := range a.items {
		kept := maps.Clone(it.labels)
		maps.DeleteFunc(kept, func(name, value string) bool { return drop(it, name, value) })
		if len(kept) < len(it.labels) {
			a.items[i].labels, a.items[i].series = kept, client.FormatLabels(kept)
		}
	}
	slices.SortFunc(a.items, compareItems)
	return a
}

func (a answer) hasLabel(name string) bool {
	return slices.ContainsFunc(a.items, func(it item) bool { return it.labels[name] != "" })
}

// equalValues allows for the rounding of sums whose terms were added in another order.
func equalValues(a, b float64) bool {
	const relative, absolute = 1e-11, 1e-14
	if math.IsInf(a, 0) || math.IsInf(b, 0) {
		return a == b
	}
	bothNaN := math.IsNaN(a) && math.IsNaN(b)
	return bothNaN || math.Abs(a-b) <= max(absolute, relative*math.Abs(a))
}

func equalItems(a, b item) bool { return compareItems(a, b) == 0 && equalValues(a.value, b.value) }

// Difference is the first place at which two answers differ.
type Difference struct {
	Time     time.Time `json:"time,omitzero"`
	Loki     string    `json:"loki"`
	Logstore string    `json:"logstore"`
}

// firstDifference returns the oldest difference, or nil.
func firstDifference(loki, logstore answer) *Difference {
	if loki.resultType != logstore.resultType {
		return &Difference{Loki: "a result of type " + loki.resultType, Logstore: "of type " + logstore.resultType}
	}

	a, b := comparableItems(loki, logstore)
	for len(a) > 0 && len(b) > 0 && equalItems(a[0], b[0]) {
		a, b = a[1:], b[1:]
	}
	if len(a) == 0 && len(b) == 0 {
		return nil
	}
	return describeHeads(a, b, loki.resultType == client.Streams)
}

// comparableItems returns the items of two answers without what says nothing about the stores.
func comparableItems(loki, logstore answer) (a, b []item) {
	// Without structured metadata, Loki's lines have no level. A further label on a line takes nothing away, whereas
	// a further label on a series splits the series.
	if loki.resultType == client.Streams && !loki.hasLabel(levelLabel) {
		logstore = logstore.withoutLabels(named(levelLabel))
	}
	a, b = loki.items, logstore.items
	if !loki.limited || !logstore.limited || slices.EqualFunc(a, b, equalItems) {
		return a, b
	}

	// The limit may cut through the lines of one timestamp, of which each store may return any. And a store that lacks
	// a line reaches further back, which is only a consequence.
	cut := max(a[0].nanos, b[0].nanos)
	newerA, newerB := after(a, cut), after(b, cut)
	if a[0].nanos != b[0].nanos && slices.EqualFunc(newerA, newerB, equalItems) {
		return a, b // The missing line has the timestamp of the cut.
	}
	return newerA, newerB
}

func after(items []item, nanos int64) []item {
	for len(items) > 0 && items[0].nanos <= nanos {
		items = items[1:]
	}
	return items
}

// distance counts the items that one answer has more often than the other answer, and likewise the labels at each time
// and line that both answers have. It shows whether a step has removed a difference from items that still differ.
func distance(loki, logstore answer) (n int) {
	type place struct {
		nanos int64
		line  string
	}
	type part struct {
		place
		name  string
		value string
	}
	surplus := map[part]int{}
	count := func(items, others []item, sign int) {
		shared := map[place]bool{}
		for _, it := range others {
			shared[place{it.nanos, it.line}] = true
		}
		for _, it := range items {
			at := place{it.nanos, it.line}
			surplus[part{at, "", strconv.FormatFloat(it.value, 'g', 9, 64)}] += sign
			if !shared[at] {
				continue
			}
			for name, value := range it.labels {
				surplus[part{at, name, value}] += sign
			}
		}
	}

	a, b := comparableItems(loki, logstore)
	count(a, b, 1)
	count(b, a, -1)
	for _, s := range surplus {
		n += max(s, -s)
	}
	return n
}

// describeHeads describes the difference between two lists whose first items differ.
func describeHeads(a, b []item, isLog bool) *Difference {
	const nothing = "nothing"
	describe := func(it item) string {
		if isLog {
			return strconv.Quote(truncate.Short(it.line)) + " " + truncate.Short(it.series)
		}
		return strconv.FormatFloat(it.value, 'f', -1, 64) + " " + truncate.Short(it.series)
	}
	// A head that the other list has further on is not the culprit.
	has := func(items []item, it item) bool {
		_, found := slices.BinarySearchFunc(items, it, compareItems)
		return found
	}

	switch {
	case len(b) == 0, len(a) > 0 && (a[0].nanos < b[0].nanos || has(a[1:], b[0])):
		return &Difference{Time: time.Unix(0, a[0].nanos).UTC(), Loki: describe(a[0]), Logstore: nothing}
	case len(a) == 0, b[0].nanos < a[0].nanos, has(b[1:], a[0]):
		return &Difference{Time: time.Unix(0, b[0].nanos).UTC(), Loki: nothing, Logstore: describe(b[0])}
	}

	// Long lines and long lists of labels would be cut before the place where they differ.
	x, y := a[0], b[0]
	if x.series != y.series && len(x.series)+len(y.series) > truncate.Max {
		x.series, y.series = differingLabels(x, y), differingLabels(y, x)
	}
	if common := commonPrefix(x.line, y.line); x.line != y.line && common > truncate.Max/2 {
		skipped := len(truncate.Prefix(x.line, common-truncate.Max/4))
		x.line, y.line = "..."+x.line[skipped:], "..."+y.line[skipped:]
	}
	return &Difference{Time: time.Unix(0, x.nanos).UTC(), Loki: describe(x), Logstore: describe(y)}
}

// differingLabels returns the labels of an item that another item lacks, or has with another value.
func differingLabels(it, other item) string {
	labels := maps.Clone(it.labels)
	maps.DeleteFunc(labels, func(name, value string) bool {
		otherValue, ok := other.labels[name]
		return ok && otherValue == value
	})
	return fmt.Sprintf("%s and %d equal labels", client.FormatLabels(labels), len(it.labels)-len(labels))
}

func commonPrefix(a, b string) (n int) {
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}
