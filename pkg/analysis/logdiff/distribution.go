package logdiff

import (
	"math"
	"slices"
)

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

// farthest returns the greatest difference between the cumulative distributions of two sorted lists
// (Kolmogorov-Smirnov distance), and the number at which it occurs.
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
