package services

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const stepsOfSixHours = 72

var (
	noon = time.Date(2026, 1, 20, 12, 0, 0, 0, time.UTC)
	// bare is the timeline for the tests of single rules.
	bare = &timeline{step: 5 * time.Minute, count: stepsOfSixHours}
	busy = steady(150)
)

func steady(n int64) []int64 { return history(func(int) int64 { return n }) }

// stepsOf describes the steps of a run.
func stepsOf(r *Run) string {
	if r == nil {
		return "none"
	}
	return fmt.Sprintf("%d-%d%s", r.From, r.To, when(r.AllAlong, " all along", ""))
}

func TestRunHasTheStepsOfTheLatestIncident(t *testing.T) {
	within := func(i int) bool { return i >= 80 && i < 90 || i >= 120 && i < 130 }
	lines := history(func(i int) int64 { return when[int64](i < 60 || within(i), 0, 30) })
	assert.Equal(t, "120-130", stepsOf(bare.lastSilence(lines)))
	assert.Equal(t, "120-123", stepsOf(bare.lastSilence(lines[:123])))

	p95 := history(func(i int) *float64 { return new(when(within(i), 1900.0, 280)) })
	want := &Run{Kind: Slow, From: 120, To: 130, UsualP95: new(280.0), P95: 1900}
	assert.Equal(t, want, bare.lastSlowdown(p95, busy, 10))
	assert.Nil(t, bare.lastSlowdown(p95, busy, 2000))
	faster := history(func(i int) *float64 { return new(when(i < 100, 1900.0, 280)) })
	assert.Nil(t, bare.lastSlowdown(faster, busy, 10))
}

func TestSpikeNeedsLinesAndANewHeight(t *testing.T) {
	spikes := func(lines []int64, at ...int) string {
		p95 := history(func(i int) *float64 { return new(when(slices.Contains(at, i), 1000.0, 100)) })
		return stepsOf(bare.lastSlowdown(p95, lines, 10))
	}
	assert.Equal(t, "100-101", spikes(busy, 100))
	assert.Equal(t, "130-131", spikes(busy, 100, 130))
	assert.Equal(t, "none", spikes(steady(19), 100))
	assert.Equal(t, "none", spikes(busy, 30, 100))
}

func TestRunOfErrorsHasItsSteps(t *testing.T) {
	except := func(usual int64, others map[int]int64) []int64 {
		return history(func(i int) int64 { return max(usual, others[i]) })
	}
	from100 := func(before, after int64) []int64 {
		return history(func(i int) int64 { return when(i < 100, before, after) })
	}
	once := except(0, map[int]int64{100: 500})
	twoRuns := except(3, map[int]int64{130: 150, 131: 150, 132: 150, 142: 45, 143: 45})
	everyThird := history(func(i int) int64 { return when[int64](i%3 == 0, 1, 0) })
	for name, c := range map[string]struct {
		errors, lines []int64
		want          string
	}{
		"one step":                   {except(3, map[int]int64{100: 150}), busy, "100-101"},
		"one good step":              {except(3, map[int]int64{100: 150, 102: 150}), busy, "100-103"},
		"after a much larger run":    {twoRuns, busy, "142-144"},
		"a steady third":             {steady(50), busy, "0-144 all along"},
		"a third of few lines":       {everyThird, steady(1), "0-144 all along"},
		"a job that failed and left": {once, once, "100-101 all along"},
		"a few first errors":         {except(0, map[int]int64{100: 9}), busy, "none"},
		"a steady fifth":             {steady(30), busy, "none"},
		"more traffic":               {from100(3, 30), from100(150, 1500), "none"},
	} {
		require.Equal(t, c.want, stepsOf(bare.lastFailure(c.errors, c.lines)), name)
	}
}
