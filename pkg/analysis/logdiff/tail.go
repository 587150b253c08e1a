package logdiff

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sort"
	"strconv"
	"time"

	"logstore/pkg/format/logline"
)

// The distance of two distributions cannot much exceed the share of the values that moved, however far they moved. So a
// few slow requests need a test of their own, which counts the values that lie far above the usual ones. The counts of
// both time ranges are compared, so it does not matter how long the usual tail is.
const (
	// farFactor is the factor by which a bound lies above a high quantile of the usual values.
	farFactor = 2
	// tailFactor is the least factor by which the share of the values above a bound must change.
	tailFactor = 3
	// remoteErrors is enough evidence if most values of a tail are remoteFactor times the highest usual value.
	remoteErrors = 3
	remoteFactor = 10
	// momentLength is the time within which slow values may all be due to one stall.
	momentLength = 10 * time.Second
)

// tailQuantiles are the quantiles that give the bounds. The lower ones lie below the outliers that the usual values may
// have, and the higher ones set a small tail apart from a wide distribution.
var tailQuantiles = []float64{0.9, 0.99, 1}

// Tail describes the numbers that lie far above the usual ones, and that one time range has many more of.
type Tail struct {
	// Above is the bound, in the unit of the row. Lines and OtherLines count the numbers above it.
	Above      float64 `json:"above"`
	Lines      int64   `json:"lines"`
	OtherLines int64   `json:"other_lines"`
	// Median is the median of these numbers, in the time range that has more of them.
	Median float64 `json:"median"`
	// LogQL finds their lines.
	LogQL string `json:"logql"`

	// now is set if the time to explain has the tail.
	now bool
	// score is the evidence for the tail, in standard errors.
	score float64
	// share is the part of its time range's numbers that lie above the bound, and usual the part in the other range.
	share float64
	usual float64
	// samples are all numbers of both time ranges.
	samples []sample
}

// isTime reports whether a field says how long something took. Only such fields have tails: a few high identifiers,
// page numbers or sizes are no trouble.
func (f *field) isTime() bool {
	name := []byte(f.name)
	for word := range logline.NameWords(name) {
		if string(word) == "time" {
			return true
		}
	}
	return f.unit == unitSeconds || f.timeUnit != 0 || logline.IsLatencyName(name) || logline.UnitOfName(name) != 0
}

// findTail returns the clearest tail that came or went, or nil. The samples have the same weight, and now and other are
// their sorted values.
func (t *table) findTail(samples []sample, weight int64, now, other []float64) (best *Tail) {
	for _, came := range []bool{true, false} {
		slow, usual := now, other
		if !came {
			slow, usual = other, now
		}
		for _, q := range tailQuantiles {
			// A tail also lies far above the other values of its own range, unlike the last values of a counter.
			bound := boundOf(max(quantile(usual, q), quantile(slow, 0.5)), slow)
			far := above(slow, bound)
			// Values that lay just below the bound need to rise only a little to cross it.
			near := shareAbove(usual, bound/fieldFactor)
			if len(far) < minLines || shareAbove(slow, bound) < tailFactor*near {
				continue
			}
			tail := &Tail{
				Above:      bound,
				Lines:      int64(len(above(now, bound))) * weight,
				OtherLines: int64(len(above(other, bound))) * weight,
				Median:     quantile(far, 0.5),
				now:        came,
				share:      shareAbove(slow, bound),
				usual:      shareAbove(usual, bound),
				samples:    samples,
			}
			needed := float64(standardErrors)
			if tail.Median >= remoteFactor*quantile(usual, 1) {
				needed = remoteErrors
			}
			if tail.score = t.tailEvidence(tail); tail.score >= needed && (best == nil || tail.score > best.score) {
				best = tail
			}
		}
	}
	return best
}

// boundOf returns the bound for a high usual value, rounded to two digits. Zero has no multiples, so the least positive
// number of a sorted list takes its place.
func boundOf(usual float64, sorted []float64) float64 {
	if positive := above(sorted, 0); usual <= 0 && len(positive) > 0 {
		usual = positive[0]
	}
	bound, _ := strconv.ParseFloat(strconv.FormatFloat(farFactor*max(0, usual), 'g', 2, 64), 64)
	return bound
}

// above returns the numbers of a sorted list that exceed a bound.
func above(sorted []float64, bound float64) []float64 {
	return sorted[sort.Search(len(sorted), func(i int) bool { return sorted[i] > bound }):]
}

func shareAbove(sorted []float64, bound float64) float64 {
	return float64(len(above(sorted, bound))) / float64(len(sorted))
}

// tailEvidence returns by how many standard errors the share of a tail changed. One stall delays all requests that are
// under way, so a tail has no evidence unless its values come at several moments.
func (t *table) tailEvidence(tail *Tail) float64 {
	var far, all tally
	var times []int64
	for _, one := range tail.samples {
		l := t.lines[one.line]
		l.weight = 1
		if all.add(&l); one.value > tail.Above {
			if far.add(&l); l.now == tail.now {
				times = append(times, l.at)
			}
		}
	}
	slices.Sort(times)
	moments, next := 0, int64(math.MinInt64)
	for _, at := range times {
		if at >= next {
			moments, next = moments+1, at+min(int64(momentLength), t.partLength())
		}
	}
	if moments < minLines {
		return 0
	}
	return math.Abs(t.shareEvidence(&far, &all, false))
}

// sharedBy returns the field values that set the lines of a row's tail apart, the most telling first. Nearly all lines
// beyond the usual number must have such a value, and less than half of the other lines that have the number. Chance
// must not explain the difference.
func (t *table) sharedBy(r *Row) []string {
	var far, rest float64
	inFar, inRest := map[*feature]float64{}, map[*feature]float64{}
	for _, one := range r.tail.samples {
		l := &t.lines[one.line]
		if l.now != r.tail.now {
			continue
		}
		lines, counts := &rest, inRest
		if one.value > r.tail.Above {
			lines, counts = &far, inFar
		}
		*lines++
		for _, v := range t.values[l.from:l.to] {
			counts[v]++
		}
	}
	evidence := map[string]float64{}
	for v, n := range inFar {
		apart := n >= nearlyAll*far*(1-r.tail.usual/r.tail.share) && 2*inRest[v] < rest
		if !apart || v.field.name == r.Name || isLevel(v.field.name) {
			continue
		}
		g := deviance(n, inRest[v], far, rest) + deviance(far-n, rest-inRest[v], far, rest)
		if math.Sqrt(g) >= standardErrors {
			evidence[v.field.name+"="+v.value] = g
		}
	}
	out := slices.SortedFunc(maps.Keys(evidence), func(a, b string) int {
		return cmp.Or(cmp.Compare(evidence[b], evidence[a]), cmp.Compare(a, b))
	})
	return out[:min(maxWith, len(out))]
}
