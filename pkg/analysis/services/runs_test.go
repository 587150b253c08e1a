package services

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func sixHours() *reader { return pageRange(6*time.Hour, noon.Add(2*time.Minute)) }

func runOf(s *Service, kind Kind) *Run {
	if i := slices.IndexFunc(s.Runs, func(r *Run) bool { return r.Kind == kind }); i >= 0 {
		return s.Runs[i]
	}
	return nil
}

func troubleOf(s *Service) string {
	return strings.Join(s.Trouble(func(at time.Time) string { return at.Format("15:04") }), ", ")
}

func counts(lines, errors int) point { return point{lines: int64(lines), errors: int64(errors)} }

func TestOrderAndTextsOfTrouble(t *testing.T) {
	var ranked []*Service
	for _, c := range []struct {
		want string
		at   func(int) point
	}{
		{"failing since 11:45", func(i int) point { return counts(100, when(i > 68, 30, 2)) }},
		{"silent since 11:05", func(i int) point { return counts(when(i > 60, 0, 100), 0) }},
		{"failing since before 06:00", func(int) point { return counts(100, 60) }},
		{"failing from 11:40 to 11:45", func(i int) point { return counts(100, when(i == 68, 100, 1)) }},
		{"slow from 06:50 to 06:55", func(i int) point { return point{100, 0, new(when(i == 10, 900.0, 50))} }},
		{"failing until 06:50", func(i int) point { return counts(100, when(i < 10, 100, 0)) }},
		{"", func(int) point { return counts(100, 7) }},
		{"", func(i int) point { return counts(100, when(i == 70, 1, 0)) }},
		{"", func(int) point { return counts(100, 0) }},
		{"", func(int) point { return counts(0, 0) }},
	} {
		s := judged(sixHours(), c.at)
		assert.Equal(t, c.want, troubleOf(s))
		if len(ranked) > 0 {
			assert.Negative(t, ByUrgency(ranked[len(ranked)-1], s), "service %d", len(ranked))
		}
		ranked = append(ranked, s)
	}
}

func TestOutageInALogOfErrorsAlone(t *testing.T) {
	r := sixHours()
	errorLog := func(errors func(int) int) *Service {
		return judged(r, func(i int) point { return counts(errors(i), errors(i)) })
	}
	outage := errorLog(func(i int) int { return when(i > 68, 300, when(i%3 == 0, 1, 0)) })
	assert.Equal(t, "failing since 11:45", troubleOf(outage))
	for name, errors := range map[string]func(int) int{
		"steady":              func(i int) int { return 15 + i%4 },
		"a cut first step":    func(i int) int { return when(i == -r.steps(), 3, 300) },
		"a burst in the past": func(i int) int { return when(i == 10, 300, 15) },
	} {
		s := errorLog(errors)
		assert.Equal(t, "failing since before 06:00", troubleOf(s), name)
		assert.Greater(t, outage.Rank, s.Rank, name)
	}
}

func TestErrorsEndAfterFiveGoodMinutesOfALongStep(t *testing.T) {
	for after, goesOn := range map[time.Duration]bool{time.Minute: true, 5 * time.Minute: false} {
		r := pageRange(7*24*time.Hour, noon.Add(after))
		s := judged(r, func(i int) point { return counts(1000, when(i == r.steps()-2, 500, 0)) })
		assert.Equal(t, goesOn, runOf(s, Failing).Ongoing, after)
	}
}

func TestTroubleThatMayHaveBegunBetweenTheRangesHasNoStart(t *testing.T) {
	r := pageRange(6*time.Hour, noon)
	r.Shift = 24 * time.Hour
	for first, want := range map[int]string{0: "failing since before 06:00", 12: "failing since 07:00"} {
		assert.Equal(t, want, troubleOf(judged(r, func(i int) point { return counts(100, when(i >= first, 50, 0)) })))
	}
}

func TestFutureShowsNoTrouble(t *testing.T) {
	r := sixHours()
	r.Now = noon.Add(-58 * time.Minute) // in step 60
	healthy := func(i int) point { return when(i > 60, point{}, point{100, 1, new(50.0)}) }
	assert.Empty(t, judged(r, healthy).Runs)
	failing := judged(r, func(i int) point { return when(i >= 58 && i <= 60, counts(100, 50), healthy(i)) })
	assert.Equal(t, "failing since 10:50", troubleOf(failing))
	assert.Equal(t, r.Now, failing.Runs[0].End)

	for _, early := range []time.Duration{0, time.Minute} {
		r.Now, r.Range.Start = noon.Add(-7*time.Hour), r.Range.Start+int64(early)
		assert.Empty(t, judged(r, func(i int) point { return when(i >= 0, point{}, healthy(i)) }).Runs)
	}
}

func TestLastP95HasTwentyLines(t *testing.T) {
	last := func(at func(int) point) *LastP95 { return judged(sixHours(), at).Latency.Last }
	recovered := func(lines int64) func(int) point {
		return func(i int) point { return point{lines, 0, new(when(i < 71, 2000.0, 80))} }
	}
	assert.Equal(t, &LastP95{P95: 80, From: 71, To: 72}, last(recovered(20)))
	assert.Equal(t, &LastP95{P95: 2000, IsEstimate: true, From: 68, To: 72}, last(recovered(5)))
	outlier := func(i int) point { return point{1, 0, new(when(i == 71, 2000.0, 80))} }
	assert.Equal(t, &LastP95{P95: 80, IsEstimate: true, From: 52, To: 72}, last(outlier))
	assert.Nil(t, last(func(i int) point { return when(i == 71, point{19, 0, new(80.0)}, point{}) }))
}

func TestStepStaysWhenTheStartIsRounded(t *testing.T) {
	for length, want := range map[time.Duration]time.Duration{
		1:                    time.Millisecond,
		15 * time.Minute:     10 * time.Second,
		3 * time.Hour:        2 * time.Minute,
		6 * time.Hour:        5 * time.Minute,
		30 * 24 * time.Hour:  12 * time.Hour,
		700 * 24 * time.Hour: 14 * 24 * time.Hour,
	} {
		require.Equal(t, want, StepFor(length), length)
		require.Equal(t, want, StepFor(length+want-1), length)
	}
}

// sampled judges a service whose lines(from, to) are known for any time, at the present now.
func sampled(length time.Duration, now time.Time, lines func(from, to time.Time) point) *Service {
	r := pageRange(length, now)
	spans := r.spans()
	return judged(r, func(i int) point {
		return lines(time.Unix(0, spans[r.steps()+i].Start), time.Unix(0, spans[r.steps()+i].End))
	})
}

// overlap returns the seconds that two time ranges share.
func overlap(from, to, otherFrom, otherTo time.Time) int {
	return int(max(0, min(to.Unix(), otherTo.Unix())-max(from.Unix(), otherFrom.Unix())))
}

func TestBurstOfEveryHourIsNoRun(t *testing.T) {
	// service writes five lines a minute, a burst at 12 minutes past each hour from some time on, and has an outage.
	service := func(now time.Time, burst int, since, outageFrom, outageTo time.Time) *Service {
		return sampled(6*time.Hour, now, func(from, to time.Time) point {
			errors, at := 0, from.Truncate(time.Hour).Add(12*time.Minute)
			if !at.Before(from) && at.Before(to) && at.After(since) {
				errors = burst
			}
			return counts(overlap(from, to, from, to)/12+errors, overlap(from, to, outageFrom, outageTo)/12+errors)
		})
	}
	var always time.Time
	for minute := range 60 {
		now := noon.Add(time.Duration(minute) * time.Minute)
		for _, burst := range []int{12, 15, 20, 30, 60, 100} {
			assert.Empty(t, troubleOf(service(now, burst, always, now, now)), "%d errors, minute %d", burst, minute)
		}
		begun := service(now, 60, noon.Add(-3*time.Hour), now, now)
		assert.NotEmpty(t, begun.Runs, "bursts that began within the range, minute %d", minute)
		outage := service(now, 15, always, noon.Add(-30*time.Minute), now)
		assert.Equal(t, "failing since 11:30", troubleOf(outage), "minute %d", minute)
		ended := service(now, 15, always, noon.Add(-150*time.Minute), noon.Add(-2*time.Hour))
		assert.Equal(t, "failing from 09:30 to 10:00", troubleOf(ended), "bursts after an outage, minute %d", minute)
	}
}

func TestOutageAfterEarlierOutagesIsARun(t *testing.T) {
	for minute := range 60 {
		now := noon.Add(time.Duration(minute) * time.Minute)
		service := sampled(6*time.Hour, now, func(from, to time.Time) point {
			errors := overlap(from, to, noon.Add(-15*time.Minute), now)
			for _, ago := range []time.Duration{10 * time.Hour, 8 * time.Hour} {
				errors += overlap(from, to, noon.Add(-ago), noon.Add(time.Hour-ago))
			}
			return counts(overlap(from, to, from, to)/12, errors/12)
		})
		assert.Equal(t, "failing since 11:45", troubleOf(service), "minute %d", minute)
	}
}

func TestOutageRightAfterAJobIsARun(t *testing.T) {
	now := noon.Add(28 * time.Minute)
	service := sampled(6*time.Hour, now, func(from, to time.Time) point {
		job := when(from.Equal(from.Truncate(time.Hour)), 300, 0)
		return counts(overlap(from, to, from, to)/20+job, overlap(from, to, noon.Add(3*time.Minute), now)/20+job)
	})
	assert.Equal(t, "failing since 12:00", troubleOf(service))
}

func TestOutageOfAFlakyServiceIsARun(t *testing.T) {
	missed := 0
	for seed := range 600 {
		rnd := rand.New(rand.NewPCG(uint64(seed), 0))
		slots := rnd.Perm(21)[:2+seed%5]
		jitter := rnd.Perm(20)
		service := sampled(6*time.Hour, noon, func(from, to time.Time) point {
			errors := overlap(from, to, noon.Add(-12*time.Minute), noon)
			for i, slot := range slots {
				start := noon.Add(-time.Duration(60+30*slot+jitter[i]) * time.Minute)
				errors += overlap(from, to, start, start.Add(10*time.Minute))
			}
			return counts(overlap(from, to, from, to)/20, errors/20)
		})
		if !strings.HasPrefix(troubleOf(service), "failing since") {
			missed++
		}
	}
	assert.LessOrEqual(t, missed, 3, "only outages at equal intervals pass for a job")
}

func TestLongRangeHidesNoSilence(t *testing.T) {
	for minute := 0; minute < 120; minute += 7 {
		now := noon.Add(time.Duration(minute) * time.Minute)
		wrote := func(length, lasted time.Duration) *Service {
			stopped := now.Add(-8 * time.Hour)
			return sampled(length, now, func(from, to time.Time) point {
				return counts(overlap(from, to, stopped.Add(-lasted), stopped), 0)
			})
		}
		for _, length := range []time.Duration{6 * time.Hour, 24 * time.Hour, 7 * 24 * time.Hour} {
			assert.Contains(t, troubleOf(wrote(length, 5*time.Hour)), "silent since", "%s, minute %d", length, minute)
			assert.Empty(t, wrote(length, 10*time.Minute).Runs, "a job, %s, minute %d", length, minute)
		}
	}
}

func TestHighShareNeedNotTriple(t *testing.T) {
	rise := func(before, after int) string {
		return troubleOf(judged(sixHours(), func(i int) point { return counts(200, 2*when(i < 60, before, after)) }))
	}
	assert.Equal(t, "failing since 11:00", rise(10, 28))
	assert.Empty(t, rise(10, 20))
	assert.Empty(t, rise(20, 20))
}
