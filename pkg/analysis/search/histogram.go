package search

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// The bounds of a histogram depend on its values, but one query mostly suffices. It counts the numbers after rounding
// them down to a few significant digits. A bound with no more digits than that separates the rounded numbers exactly as
// it separates the numbers themselves. If they lie too close together for such bounds, the next query has more digits.

const (
	minBuckets = 5
	// Buckets of one width are the narrowest of which usualBuckets suffice.
	usualBuckets = 30
	maxBuckets   = 60
	// The bounds around a number must be floats, too.
	largestBin = 1e300
)

// bin counts the numbers that are rounded down to a value.
type bin struct{ value, count float64 }

func (r *run) histogram() (Result, error) {
	field := r.pipes.Histogram
	for digits := 2; ; digits = min(digits+3, syntax.MaxDigits) {
		counts, err := r.countRounded(r.lines, field, digits, syntax.FindArrays)
		if err := cmp.Or(err, r.checkArrays(field, counts)); err != nil {
			return Result{}, err
		}
		bins := binsOf(counts)
		if unit, _, _ := kindsOf(field, linesByUnit(counts)); isDuration(field) {
			convertBins(bins, cmp.Or(timeUnits[unit], time.Second))
		}
		bounds := boundsOf(bins, digits)
		if bounds != nil || bins == nil {
			return r.buckets(bins, bounds, r.unitOf(field, counts)), nil
		}
	}
}

// countRounded counts the lines by the unit of a field, and by its number with so many digits. args are those of
// syntax.ToUnit.
func (r *run) countRounded(lines *syntax.LogQuery, field string, digits int, args ...float64) (engine.Vector, error) {
	lines = withField(lines, unitLabel, field, syntax.ToUnit, args...)
	return r.count(withField(lines, valueLabel, field, syntax.ToNumber, float64(digits)), unitLabel, valueLabel)
}

// binsOf returns the bins in ascending order.
func binsOf(counts engine.Vector) (bins []bin) {
	for i := range counts {
		if v, err := strconv.ParseFloat(counts[i].Labels.Get(valueLabel), 64); err == nil && !math.IsNaN(v) {
			bins = append(bins, bin{max(-largestBin, min(v, largestBin)), counts[i].Points[0].V})
		}
	}
	slices.SortFunc(bins, func(a, b bin) int { return cmp.Compare(a.value, b.value) })
	return bins
}

// convertBins converts bins from seconds to a unit. A product is rounded to the digits that it would have on paper.
func convertBins(bins []bin, unit time.Duration) {
	for i := range bins {
		product := strconv.FormatFloat(bins[i].value*float64(time.Second/unit), 'g', syntax.MaxDigits, 64)
		v, _ := strconv.ParseFloat(product, 64) // An overflow is infinite.
		bins[i].value = max(-largestBin, min(v, largestBin))
	}
}

func (r *run) buckets(bins []bin, bounds []float64, unit string) Result {
	const label = "_from_"
	names := r.pipes.Names()
	out := Result{
		Columns: []Column{{Name: names[0], Unit: unit, Label: label}, {Name: names[1], Unit: unit}, {Name: names[2]}},
		Rows:    []Row{},
	}
	if bins == nil {
		return out
	}
	lower := bounds[:len(bounds)-1]
	for i, count := range countsWithin(bounds, bins) {
		out.Rows = append(out.Rows, Row{Figures: []float64{bounds[i], bounds[i+1], count}})
	}
	bucket := syntax.Extract{Label: label, Name: r.pipes.Histogram, Convert: syntax.ToBucket, Args: lower}
	lines := withExtract(r.lines, bucket, cmp.Or(timeUnits[unit], time.Second))
	out.Columns[2].LogQL = engine.CountLines(syntax.WithStages(lines, present(label)), r.window(), label).String()
	return out
}

// present returns the stage that keeps the lines with a label.
func present(label string) syntax.Stage {
	matcher := labels.MustNewMatcher(labels.MatchNotEqual, label, "")
	return &syntax.LabelFilterStage{Filter: &syntax.StringFilter{Matcher: matcher}}
}

// places returns the powers of ten of the first and the last significant digit of a number.
func places(v float64) (first, last int) {
	mantissa, exponent, _ := strings.Cut(strconv.FormatFloat(math.Abs(v), 'e', -1, 64), "e")
	first, _ = strconv.Atoi(exponent)
	return first, first - max(0, len(mantissa)-len("0."))
}

// boundsOf returns the bounds of all buckets, or nil if the bins have too few digits for them.
func boundsOf(bins []bin, digits int) []float64 {
	if bins == nil {
		return nil
	}
	low, high := bins[0].value, bins[len(bins)-1].value
	first, _ := places(max(-low, high))
	finest := max(first+1-digits, -300)
	if finestBuckets := 1 + math.Round((high-low)/math.Pow10(finest)); finestBuckets < 2*minBuckets &&
		digits < syntax.MaxDigits {
		return nil
	}

	// No bucket is narrower than the numbers are exact: whole numbers get whole bounds.
	exact := 0
	for _, b := range bins {
		_, last := places(b.value)
		exact = min(exact, last)
	}
	bounds := evenBounds(low, high, max(finest, exact))

	if low < 0 {
		return boundsBesideNegative(bins, bounds, digits)
	}
	if countsWithin(bounds, bins)[0] <= sumOf(bins)/2 {
		return bounds
	}
	// A long tail has put most numbers into the first bucket. Growing buckets are better if they divide it.
	if growing := growingBounds(bins); len(growing) > minBuckets && growing[1] < bounds[1] {
		return growing
	}
	return bounds
}

// boundsBesideNegative is boundsOf for bins with negative numbers, given their even bounds. A number such as -1 often
// stands for none. If most numbers would share a bucket, the negative ones get one to themselves.
func boundsBesideNegative(bins []bin, even []float64, digits int) []float64 {
	zero := slices.IndexFunc(bins, func(b bin) bool { return b.value >= 0 })
	half := sumOf(bins) / 2
	if zero < 0 || sumOf(bins[:zero]) > half || slices.Max(countsWithin(even, bins)) <= half {
		return even
	}
	apart := boundsOf(bins[zero:], digits)
	if apart == nil {
		return nil
	}
	if apart[0] > 0 && len(apart) < maxBuckets {
		apart = slices.Insert(apart, 0, 0)
	}
	return slices.Insert(apart, 0, bins[0].value)
}

func sumOf(bins []bin) (sum float64) {
	for _, b := range bins {
		sum += b.count
	}
	return sum
}

// countsWithin returns the count of each bucket.
func countsWithin(bounds []float64, bins []bin) []float64 {
	counts := make([]float64, len(bounds)-1)
	for i := range counts {
		for ; len(bins) > 0 && bins[0].value < bounds[i+1]; bins = bins[1:] {
			counts[i] += bins[0].count
		}
	}
	return counts
}

var roundFactors = [...]int64{1, 2, 5}

// evenBounds returns the bounds of buckets of one width, which is at least ten to the power of exponent.
func evenBounds(low, high float64, exponent int) []float64 {
	for ; ; exponent++ {
		for _, factor := range roundFactors {
			bound := func(i int64) float64 { return searchexpr.Scaled(i*factor, exponent) }
			i := int64(math.Round(low / bound(1)))
			for bound(i) > low {
				i--
			}
			if bound(i+usualBuckets) <= high {
				continue
			}
			var bounds []float64
			for ; len(bounds) <= minBuckets || bound(i-1) <= high; i++ {
				bounds = append(bounds, bound(i))
			}
			return bounds
		}
	}
}

// growingBounds returns bounds such as 10, 20, 50 and 100 for bins that are not negative.
func growingBounds(bins []bin) []float64 {
	least := slices.IndexFunc(bins, func(b bin) bool { return b.value > 0 })
	if least < 0 {
		return nil
	}
	bounds := []float64{0}
	for exponent, _ := places(bins[least].value); ; exponent++ {
		for _, factor := range roundFactors {
			bound := searchexpr.Scaled(factor, exponent)
			if bound <= bins[0].value {
				bounds = bounds[:0]
			}
			if bounds = append(bounds, bound); len(bounds) > maxBuckets {
				bounds = slices.Delete(bounds, 1, 2)
			}
			if bound > bins[len(bins)-1].value {
				return bounds
			}
		}
	}
}
