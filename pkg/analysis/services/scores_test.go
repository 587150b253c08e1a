package services

import (
	"flag"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

var (
	seed    = flag.Uint("seed", 2, "seed of the generated services")
	perKind = flag.Int("services", 100, "generated services for each kind of incident")
)

func share(t *testing.T, name string, holds []bool) float64 {
	t.Helper()
	part := float64(len(slices.DeleteFunc(slices.Clone(holds), func(b bool) bool { return !b }))) / float64(len(holds))
	t.Logf("%s: %.1f %% of %d", name, 100*part, len(holds))
	return part
}

func TestScoresOfIncidents(t *testing.T) {
	g := &generator{state: uint32(*seed)}
	var found, wrong, ordered []bool
	ranks := map[bool][]float64{} // of the marked incidents, by whether they go on
	for _, kind := range []Kind{Failing, Slow, Silent} {
		for range *perKind {
			s, goesOn := g.service(kind)
			if found = append(found, runOf(s, kind) != nil); runOf(s, kind) != nil {
				ranks[goesOn] = append(ranks[goesOn], s.Rank)
			}
		}
		share(t, string(kind)+", marked", found[len(found)-*perKind:])
	}
	for range 3 * *perKind {
		s, _ := g.service("")
		wrong = append(wrong, len(s.Runs) > 0)
	}
	for _, ongoing := range ranks[true] {
		for _, ended := range ranks[false] {
			ordered = append(ordered, ongoing > ended)
		}
	}
	assert.Greater(t, share(t, "incidents, marked", found), 0.93)
	assert.Less(t, share(t, "healthy, marked", wrong), 0.015)
	assert.Greater(t, share(t, "pairs with the ongoing incident first", ordered), 0.95)
}

// score tries a rule on 500 faulty and 500 healthy histories. A trivial rule must mark ten times as many healthy ones.
func score[T any](t *testing.T, leastFound float64, faulty, healthy func() []T, rule func([]T) *Run,
	trivial func([]T) bool,
) {
	t.Helper()
	marks := func(draw func() []T) (own, trivially []bool) {
		for range 500 {
			h := draw()
			run := rule(h)
			own = append(own, run != nil && run.To > stepsOfSixHours)
			trivially = append(trivially, trivial(h[stepsOfSixHours:]))
		}
		return own, trivially
	}
	found, _ := marks(faulty)
	own, trivially := marks(healthy)
	assert.Greater(t, share(t, "faulty, marked", found), leastFound)
	wrong := share(t, "healthy, marked", own)
	assert.Less(t, wrong, 0.03)
	assert.Greater(t, share(t, "healthy, marked by the trivial rule", trivially), 10*wrong)
}

func TestScoresOfSilencesAmongJobs(t *testing.T) {
	g := &generator{state: uint32(*seed)}
	faulty := func() []int64 {
		during, lines := g.during(), steady(30)
		if g.below(2) == 1 {
			lines = g.traffic(one(g, 10.0, 30, 300))
		}
		return history(func(i int) int64 { return when(during(i), 0, lines[i]) })
	}
	healthy := func() []int64 {
		return one(g, g.job, func() []int64 { return g.traffic(one(g, 0.1, 0.5, 2, 5, 10, 30, 300)) })()
	}
	score(t, 0.95, faulty, healthy, bare.lastSilence, func(lines []int64) bool {
		for i := range len(lines) - 1 {
			if lines[i]+lines[i+1] == 0 {
				return true
			}
		}
		return false
	})
}

func TestScoresOfSlowdownsAmongNoise(t *testing.T) {
	g := &generator{state: uint32(*seed)}
	faulty := func() []*float64 {
		during, factor := g.during(), 3+7*g.random()
		return g.latencies(g.traffic(one(g, 10.0, 30, 100)), func(i int) float64 { return when(during(i), factor, 1) })
	}
	healthy := func() []*float64 {
		return g.latencies(g.traffic(one(g, 0.5, 2, 10, 30, 100)), func(int) float64 { return 1 })
	}
	inThreeSteps := func(p95 []*float64) *Run { return bare.lastSlowdown(p95, steady(1), 10) }
	score(t, 0.85, faulty, healthy, inThreeSteps, func(p95 []*float64) bool {
		var values []float64
		for _, v := range p95 {
			if v != nil {
				values = append(values, *v)
			}
		}
		slices.Sort(values)
		return len(values) > 0 && slices.Max(values) > 2*quantile(values, 0.5)
	})
}
