package services

import (
	"math"
	"slices"
	"time"

	"logstore/pkg/model"
)

// generator draws the services that bench/accuracy.md describes. Its numbers are those of mulberry32.
type generator struct{ state uint32 }

func (g *generator) random() float64 {
	g.state += 0x6d2b79f5
	t := (g.state ^ g.state>>15) * (g.state | 1)
	t ^= t + (t^t>>7)*(t|61)
	return float64(t^t>>14) / (1 << 32)
}

func (g *generator) below(n float64) int { return int(g.random() * n) }

func one[T any](g *generator, list ...T) T { return list[g.below(float64(len(list)))] }

func (g *generator) normal() float64 {
	return math.Sqrt(-2*math.Log(1-g.random())) * math.Cos(2*math.Pi*g.random())
}

// logNormal has a median of 1.
func (g *generator) logNormal(sigma float64) float64 { return math.Exp(sigma * g.normal()) }

func (g *generator) logUniform(low, high float64) float64 {
	return low * math.Pow(high/low, g.random())
}

// sometimes returns a factor with some probability, and 1 otherwise.
func (g *generator) sometimes(probability, factor float64) float64 {
	if g.random() < probability {
		return factor
	}
	return 1
}

// arrivals counts the events of a Poisson process.
func (g *generator) arrivals(mean float64) (n int64) {
	wait := func() float64 { return -math.Log(1-g.random()) / mean }
	for at := wait(); at < 1; at += wait() {
		n++
	}
	return n
}

// poisson is arrivals with an approximation for large means.
func (g *generator) poisson(mean float64) int64 {
	if mean > 50 {
		return int64(math.Round(mean + math.Sqrt(mean)*g.normal()))
	}
	return g.arrivals(mean)
}

func sortedDraws(n int64, draw func() float64) []float64 {
	all := make([]float64, n)
	for i := range all {
		all[i] = draw()
	}
	slices.Sort(all)
	return all
}

// p95Of interpolates as the store does. It draws 100 latencies at most, so a busier step is noisier than it would be.
func p95Of(lines int64, latency func() float64) *float64 {
	if lines == 0 {
		return nil
	}
	all := sortedDraws(min(lines, 100), latency)
	whole, part := math.Modf(0.95 * float64(len(all)-1))
	return new(all[int(whole)]*(1-part) + all[int(math.Ceil(whole+part))]*part)
}

// pageRange returns the request of the first page for a range that ends at the present.
func pageRange(length time.Duration, now time.Time) *reader {
	start := now.Add(-length).Truncate(min(StepFor(length), 30*time.Minute))
	return &reader{Request: Request{
		Range: model.Interval{Start: start.UnixNano(), End: now.UnixNano()},
		Step:  StepFor(now.Sub(start)),
		Shift: now.Sub(start),
		Now:   now,
	}}
}

// point is a step of a service. Without a p95, its lines have no duration.
type point struct {
	lines, errors int64
	p95           *float64
}

// judged returns a service on a store that has lines in the comparison range. The steps of that range are negative.
func judged(r *reader, at func(step int) point) *Service {
	s := &Service{Latency: &Latency{Unit: "ms"}}
	for i := range 2 * r.steps() {
		p := at(i - r.steps())
		s.Lines, s.Errors = append(s.Lines, p.lines), append(s.Errors, p.errors)
		s.Latency.P95 = append(s.Latency.P95, p.p95)
	}
	s.Latency.Lines = s.Lines
	t := r.timeline(nil)
	t.hasComparison = true
	t.judge(s)
	return s
}

// incident has times in milliseconds.
type incident struct {
	from, to float64
	goesOn   bool
}

func millis(nanos int64) float64 { return float64(nanos / 1e6) }

// incidentIn draws an incident that goes on, or has ended three steps ago or more.
func (g *generator) incidentIn(r *reader, kind Kind, shortest time.Duration) incident {
	if kind == Silent {
		shortest = 3 * r.Step
	}
	start, end := millis(r.Range.Start), millis(r.Range.End)
	length := g.logUniform(millis(int64(shortest)), (end-start)/3)
	if g.random() < 0.5 {
		return incident{from: end - length, to: end, goesOn: true}
	}
	earliest, latest := start+length, end-3*millis(int64(r.Step))
	to := earliest + g.random()*(latest-earliest)
	return incident{from: to - length, to: to}
}

// service draws and judges a service with one incident of a kind, or a healthy one if the kind is empty.
func (g *generator) service(kind Kind) (s *Service, goesOn bool) {
	const day = 86400e3
	// Each length of a range has its shortest incident.
	lengths := one(g, [2]time.Duration{time.Hour, 2 * time.Minute}, [2]time.Duration{6 * time.Hour, 5 * time.Minute},
		[2]time.Duration{24 * time.Hour, 15 * time.Minute}, [2]time.Duration{7 * 24 * time.Hour, time.Hour})
	r := pageRange(lengths[0], noon.Add(-12*time.Hour+time.Duration(g.below(day))*time.Millisecond))
	var trouble incident
	if kind != "" {
		trouble = g.incidentIn(r, kind, lengths[1])
	}
	rate, shape, phase := g.logUniform(1/60e3, 0.1), one(g, "steady", "bursty", "daily"), g.random()
	usualShare, share := one(g, 0, 0.001, 0.08*g.random(), 0.08), 0.3+0.7*g.random()
	if kind != Failing {
		share = usualShare
	}
	sigma, slowPath, factor := 0.2+0.8*g.random(), one(g, 0, 0, 0.03, 0.2), 3+7*g.random()

	affected, spans := int64(0), r.spans()
	s = judged(r, func(step int) point {
		start, end := millis(spans[r.steps()+step].Start), millis(spans[r.steps()+step].End)
		daily := 0.2 + 1.6*math.Pow(math.Sin(math.Pi*(start/day+phase)), 2)
		now := rate * map[string]float64{"steady": 1, "bursty": g.logNormal(0.8), "daily": daily}[shape]
		split := func(length, share float64) (failed, all int64) {
			failed = g.poisson(now * length * share)
			return failed, failed + g.poisson(now*length*(1-share))
		}
		inside := max(0, min(end, trouble.to)-max(start, trouble.from))
		errors, lines := split(end-start-inside, usualShare)
		errorsDuring, linesDuring := split(inside, share)
		if affected += linesDuring; kind != Silent {
			errors, lines = errors+errorsDuring, lines+linesDuring
		}
		usual, slowShare := 100*g.logNormal(0.1), 0.0
		if kind == Slow {
			slowShare = float64(linesDuring) / float64(lines)
		}
		return point{lines, errors, p95Of(lines, func() float64 {
			return usual * g.logNormal(sigma) * g.sometimes(slowPath, 8) * g.sometimes(slowShare, factor)
		})}
	})
	if kind != "" && affected < 20 {
		return g.service(kind)
	}
	return s, trouble.goesOn
}

// history has the steps of the default range, and of the range before it.
func history[T any](value func(step int) T) []T {
	all := make([]T, 2*stepsOfSixHours)
	for i := range all {
		all[i] = value(i)
	}
	return all
}

// traffic has a daily rhythm, whose low is between a tenth and all of its peak, and noise or bursts.
func (g *generator) traffic(peak float64) []int64 {
	phase, low, noise := g.random(), 0.1+0.9*g.random(), one(g, 0.1, 0.3, 0.8)
	return history(func(i int) int64 {
		rhythm := low + (1-low)*math.Pow(math.Sin(math.Pi*(float64(i)/288+phase)), 2)
		return g.arrivals(peak * rhythm * g.logNormal(noise))
	})
}

// job runs at a fixed interval, of 10 minutes to a day, for up to half of that interval and 45 minutes at most.
func (g *generator) job() []int64 {
	period := one(g, 2, 3, 6, 12, 24, 48, 72, 288)
	offset, length, lines := g.below(float64(period)), 1+g.below(min(9, float64(period)/2)), 1+g.below(200)
	return history(func(i int) int64 { return when((i+offset)%period < length, int64(lines), 0) })
}

// latencies draws a latency for each line. Some services have a slow path, and some are slower under load.
func (g *generator) latencies(lines []int64, factor func(step int) float64) []*float64 {
	sigma, slowPath, drift, most := 0.2+g.random(), one(g, 0, 0, 0.03, 0.2), 0.2*g.random(), slices.Max(lines)
	return history(func(i int) *float64 {
		scale := 100 * factor(i) * g.logNormal(drift) * (1 + 0.3*float64(lines[i])/float64(most))
		all := sortedDraws(lines[i], func() float64 { return scale * g.logNormal(sigma) * g.sometimes(slowPath, 8) })
		if len(all) == 0 {
			return nil
		}
		return new(quantile(all, 0.95))
	})
}

// during draws the steps of an incident of 30 minutes to 3 hours within the default range.
func (g *generator) during() func(step int) bool {
	length := 6 + g.below(31)
	from := stepsOfSixHours + g.below(float64(stepsOfSixHours-length+1))
	return func(i int) bool { return i >= from && i < from+length }
}

func when[T any](condition bool, then, otherwise T) T {
	if condition {
		return then
	}
	return otherwise
}
