package engine

import (
	"maps"
	"math"
	"slices"

	"logstore/internal/cpupool"
	"logstore/internal/membudget"
)

// quantileAccumulator is the accumulator of quantile_over_time. It keeps all samples, so that quantiles are exact,
// until the query's memory becomes scarce; then it keeps a sketch per bucket, whose quantiles are off by a hundredth at
// most.
type quantileAccumulator struct {
	sampleAccumulator
	q       float64
	buckets *buckets
	// memory lends the memory for sliding windows; nil has no bound.
	memory *membudget.Account
	// sketches are by bucket; nil while samples are kept.
	sketches map[int]sketch
}

func newQuantileAccumulator(q float64, b *buckets, memory *membudget.Account) *quantileAccumulator {
	return &quantileAccumulator{sampleAccumulator: sampleAccumulator{value: quantileOf(q)}, q: q, buckets: b, memory: memory}
}

func (s *quantileAccumulator) add(j int, at samplePosition, v float64) int64 {
	if s.sketches == nil {
		return s.sampleAccumulator.add(j, at, v)
	}
	return s.count(j, binOf(v), 1)
}

// count adds samples of bucket j to a bin. It returns the bytes of memory that this took.
func (s *quantileAccumulator) count(j int, b bin, samples int) (grown int64) {
	sk := s.sketches[j]
	if sk == nil {
		sk, grown = sketch{}, sketchBytes
		s.sketches[j] = sk
	}
	before := len(sk)
	sk[b] += samples
	return grown + int64(len(sk)-before)*binBytes
}

// shrink makes sketches of the samples. It returns the bytes that this took, which are less than none as a rule.
func (s *quantileAccumulator) shrink() int64 {
	if s.sketches != nil {
		return 0
	}
	s.sketches = map[int]sketch{}
	grown := -int64(cap(s.samples)) * sampleBytes
	for _, e := range s.samples {
		grown += s.count(s.buckets.index(e.ts), binOf(e.v), 1)
	}
	s.samples = nil
	return grown
}

func (s *quantileAccumulator) merge(cpu *cpupool.Slot, other accumulator) int64 {
	o := other.(*quantileAccumulator)
	if s.sketches == nil && o.sketches == nil {
		return s.sampleAccumulator.merge(cpu, &o.sampleAccumulator)
	}
	grown := s.shrink() + o.shrink()
	for j, sk := range o.sketches {
		if !cpu.Work(len(sk) * valueCost) {
			break
		}
		for b, samples := range sk {
			grown += s.count(j, b, samples)
		}
	}
	return grown
}

func (s *quantileAccumulator) evaluate(cpu *cpupool.Slot, b *buckets, out []float64, has []bool) {
	if s.sketches == nil {
		if !s.slide(cpu, b, out, has) {
			s.sampleAccumulator.evaluate(cpu, b, out, has)
		}
		return
	}
	for k := range b.from {
		window := sketch{}
		for j := b.from[k]; j < b.to[k]; j++ {
			if !cpu.Work((1 + len(s.sketches[j])) * valueCost) {
				return
			}
			for b, samples := range s.sketches[j] {
				window[b] += samples
			}
		}
		if len(window) > 0 {
			out[k], has[k] = window.quantile(s.q), true
		}
	}
}

// sketch counts values in bins whose bounds grow by a hundredth, after Masson, Rim, Lee: "DDSketch: a fast and
// fully-mergeable quantile sketch with relative-error guarantees", VLDB 2019.
type sketch map[bin]int

// bin numbers the ranges between two powers of growth, in the order of their values.
type bin int32

const (
	sketchBytes = 64
	// binBytes is about what a bin takes in a map.
	binBytes = 24

	nanBin  = bin(math.MinInt32)
	zeroBin = bin(0)
	// oneBin is that of 1. It makes the bin of every float64 above zero positive; those of negative values are negative.
	oneBin = 80_000
	// accuracy is the relative error of a bin's value.
	accuracy = 0.005
	growth   = (1 + accuracy) / (1 - accuracy)
)

var logGrowth = math.Log(growth)

func binOf(v float64) bin {
	switch {
	case math.IsNaN(v):
		return nanBin
	case v == 0:
		return zeroBin
	case v < 0:
		return -binOf(-v)
	}
	return bin(math.Ceil(math.Log(min(v, math.MaxFloat64))/logGrowth)) + oneBin
}

// value is in the middle of the bin.
func (b bin) value() float64 {
	switch {
	case b == nanBin:
		return math.NaN()
	case b == zeroBin:
		return 0
	case b < 0:
		return -(-b).value()
	}
	return 2 * math.Exp(float64(b-oneBin)*logGrowth) / (growth + 1)
}

// quantile estimates what the function of that name returns for the values.
func (s sketch) quantile(q float64) float64 {
	bins, n := slices.Sorted(maps.Keys(s)), 0
	for _, samples := range s {
		n += samples
	}
	return quantile(q, n, func(rank int) float64 {
		i := slices.IndexFunc(bins, func(b bin) bool {
			rank -= s[b]
			return rank < 0
		})
		return bins[i].value()
	})
}
