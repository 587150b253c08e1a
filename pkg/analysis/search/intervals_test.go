package search

import (
	"math/rand/v2"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// startOfInterval is the reference for intervals. It reads nothing but the clocks and calendars of the time's zone.
func startOfInterval(at time.Time, length string) time.Time {
	name := map[string]func(time.Time) int{
		"6h": func(t time.Time) int { return 4*t.YearDay() + t.Hour()/6 },
		"1d": time.Time.YearDay,
		"1w": func(t time.Time) int { _, n := t.ISOWeek(); return n },
	}[length]
	if name == nil {
		d, _ := time.ParseDuration(length)
		return at.Add(-time.Duration((60*at.Minute()+at.Second())*1e9+at.Nanosecond()) % d)
	}
	const quarter = 15 * time.Minute
	for at = at.Truncate(quarter); name(at.Add(-quarter)) == name(at); {
		at = at.Add(-quarter)
	}
	return at
}

// In Havana and Santiago the clocks change at midnight.
func TestRowsByTimeWhenClocksChange(t *testing.T) {
	r := rand.New(rand.NewPCG(seed(), 2))
	for _, name := range []string{"Europe/Berlin", "America/Havana", "America/Santiago", "America/St_Johns"} {
		location, err := time.LoadLocation(name)
		require.NoError(t, err)
		for _, month := range []time.Month{time.February, time.July} {
			_, change := time.Date(2025, month, 1, 0, 0, 0, 0, location).ZoneBounds()
			s := newStore(t, inBucket)
			var times []time.Time
			for at := change.Add(-2 * oneWeek); at.Before(change.Add(2 * oneWeek)); at = at.Add(time.Hour) {
				times = append(times, at.Add(-1), at)
			}
			for _, at := range times {
				s.source.Add(serviceStream("a"), model.Entry{Timestamp: at.UnixNano(), Line: "x"})
			}

			for _, length := range []string{"30m", "1h", "6h", "1d", "1w"} {
				from, to := r.IntN(len(times)/2), len(times)/2+r.IntN(len(times)/2)
				s.interval = model.Interval{Start: times[from].UnixNano(), End: times[to].UnixNano()}
				s.zone, err = ParseZone(choose(r.IntN(2) == 0, name, OffsetsOf(location, times[from], times[to])))
				require.NoError(t, err)
				var want []Row
				for _, at := range times[from:to] {
					start := startOfInterval(at, length).Format(time.RFC3339)
					if len(want) == 0 || want[len(want)-1].Group[0] != start {
						want = append(want, rowOf([]any{start, 0.0}))
					}
					want[len(want)-1].Figures[0]++
				}

				queries := 0
				counted := altered{s.querier, func(engine.Request, *engine.Result) { queries++ }}
				got, _, err := s.piped(counted, "* | stats count() by _time:"+length)
				require.NoError(t, err)
				require.Equal(t, want, got.Rows, "%s in %s", length, name)
				require.LessOrEqual(t, queries, 5)
			}
		}
	}
}

func TestBoundsOfIntervals(t *testing.T) {
	s := payments(t, limits.DefaultLimits())
	assert.Equal(t, map[string][2]string{"2026-03-14T00:00:00Z": {"1773475200000000000", "1773478800000000000"}},
		s.table("* | top _time:day").Intervals)

	unused := altered{s.querier, func(engine.Request, *engine.Result) { t.Error("a query has run") }}
	_, _, err := s.piped(unused, "* | stats count() by bin(10ms)")
	require.ErrorIs(t, err, querier.ErrLimit)
	require.ErrorContains(t, err, "use _time:1s or longer")

	for _, zone := range []string{"Local", "Mars/Olympus", "offsets:", "offsets:0,1", "offsets:86400"} {
		_, err := ParseZone(zone)
		assert.ErrorContains(t, err, "unknown time zone", zone)
	}
}
