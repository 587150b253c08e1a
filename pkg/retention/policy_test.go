package retention

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
)

const day = int64(schema.MillisPerDay)

var (
	testPeriods = schema.Periods{schema.DefaultPeriod}
	testNow     = time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)
	testStreams = []labels.Labels{
		labels.FromStrings("app", "a"),
		labels.FromStrings("app", "a", "env", "dev"),
		labels.FromStrings("app", "b", "env", "dev"),
		labels.FromStrings("app", "c"),
	}
)

func chunkOfAge(days int64) schema.ChunkName {
	at := testNow.UnixMilli() - days*day
	return schema.ChunkName{ChunkRef: model.ChunkRef{From: at, Through: at}}
}

func drawRules(r *rand.Rand) Rules {
	rules := Rules{Period: r.Int64N(4) * day}
	for range r.IntN(3) {
		rules.Streams = append(rules.Streams, StreamRule{
			Selector: []string{`{app="a"}`, `{app="b"}`, `{env="dev"}`}[r.IntN(3)],
			Priority: r.IntN(2),
			Period:   (1 + r.Int64N(4)) * day,
		})
	}
	return rules
}

func cutoff(d *Decision, stream labels.Labels) int64 {
	return d.Tenant("acme").Stream(stream).For(chunkOfAge(0))
}

func decide(policies ...Policy) *Decision {
	return Schedule{Current: policies}.Decide(testNow, NewUsage(testPeriods, testNow))
}

// A policy that is said to keep all of another one takes effect at once, so it must never delete more.
func TestKeepsIsSound(t *testing.T) {
	r, kept := rand.New(rand.NewPCG(1, 2)), 0
	for range 20_000 {
		old, next := Policy{Defaults: drawRules(r)}, Policy{Defaults: drawRules(r)}
		require.True(t, old.Keeps(old), old)
		if !next.Keeps(old) {
			continue
		}
		kept++
		for _, stream := range testStreams {
			require.LessOrEqual(t, cutoff(decide(next), stream), cutoff(decide(old), stream), "%v after %v", next, old)
		}
	}
	require.Greater(t, kept, 2000)
}

func TestALongerRuleIsNoShortening(t *testing.T) {
	old := Policy{Defaults: Rules{Period: 30 * day}}
	next := Policy{Defaults: Rules{Period: 30 * day, Streams: []StreamRule{{`{app="a"}`, 1, 365 * day}}}}
	require.Empty(t, next.Shortens(old))
	require.Equal(t, []Change{{Before: `30d, {app="a"} 1y`, Now: "30d"}}, old.Shortens(next))
}

// Whatever the history of settings is, a chunk expires only if each setting of the last delay expires it.
func TestScheduleHoldsEverySettingForTheDelay(t *testing.T) {
	const delay = 10 * time.Minute
	r := rand.New(rand.NewPCG(3, 4))
	var s Schedule
	history := make([]Policy, 10) // one for each minute
	for minute := range 3000 {
		p := history[len(history)-1]
		if r.IntN(6) == 0 {
			p = Policy{Defaults: drawRules(r)}
		}
		history = append(history, p)
		s, _ = s.Advance([]Policy{p}, testNow.Add(time.Duration(minute)*time.Minute), delay)
		got, want := s.Decide(testNow, NewUsage(testPeriods, testNow)), decide(history[len(history)-11:]...)
		for _, stream := range testStreams {
			require.Equal(t, cutoff(want, stream), cutoff(got, stream), "minute %d", minute)
		}
	}
}
