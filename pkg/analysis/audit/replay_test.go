package audit

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/url"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/internal/testshort"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
	"logstore/pkg/ruler/rules"
)

func alertOn(expr string) Rule {
	return Rule{
		Group: rules.Group{Name: "g", Rules: []rules.Rule{{Alert: "A", Expr: expr}}},
		Options: rules.Options{
			ExternalURL:     &url.URL{},
			DefaultInterval: time.Minute,
			Logger:          slog.New(slog.DiscardHandler),
		},
	}
}

// notified runs a ruler over the rule's range, and returns the times in the notifications that it sends.
func (s *store) notified(rule Rule) (fired []string) {
	e := rules.NewEvaluator(rule.Group, rule.Options)
	start, end := time.Unix(0, rule.Range.Start).UTC(), time.Unix(0, rule.Range.End)
	offset := rule.Options.OffsetOf(&rule.Group)
	ends := map[string]time.Time{}
	for ts := start.Add(offset); !ts.After(end); ts = ts.Add(e.Interval()) {
		e.Eval(s.ctx, ts, s.querier.QueryRule)
		for _, a := range e.Due(ts) {
			key := fmt.Sprint(a.FiredAt, a.Labels)
			if ends[key] = a.ResolvedAt; a.State == rules.Firing {
				ends[key] = ts
			}
		}
	}
	for key, end := range ends {
		fired = append(fired, fmt.Sprint(key, end))
	}
	return fired
}

func TestReplayHasTheTimesOfARuler(t *testing.T) {
	const shop = `{service_name="shop"} | json`
	shapes := []string{
		`sum by (user) (count_over_time(` + shop + ` | status>=500 [30m])) > 2`,
		`sum(count_over_time(` + shop + ` | status>=500 [1h])) / sum(count_over_time(` + shop + ` [1h])) > 0.4`,
		`2 < max_over_time(` + shop + ` | unwrap took [20m]) by (user)`,
		`count(sum by (user) (count_over_time(` + shop + ` | user!="" [30m]))) != 4`,
		`sum(count_over_time(` + shop + ` | user!="" [30m])) < 6`,
		`absent_over_time(` + shop + ` | user="u1" [20m])`,
		`sum by (user) (rate(` + shop + ` [2h])) unless sum by (user) (rate(` + shop + ` [20m]))`,
	}
	firings := 0
	for seed := range testshort.Rounds(4 * len(shapes)) {
		rng := rand.New(rand.NewPCG(uint64(seed), 2))
		s := newStore(t, inBucket)
		isDirty := rng.IntN(2) == 0
		// Most rounds replay the last day, others the last week or a day in the past.
		const day = int64(ReplayedTime)
		replayed := []model.Interval{
			{Start: s.interval.End - day, End: s.interval.End},
			{Start: s.interval.End - 7*day, End: s.interval.End},
			{Start: s.interval.End - day, End: s.interval.End},
			{Start: s.interval.End - 2*day, End: s.interval.End - day},
		}[seed%4]
		states := make([]int, 4)
		for at := replayed.Start - int64(2*time.Hour); at < s.interval.End; at += int64(7 * time.Minute) {
			for user := range states {
				if rng.IntN(12) == 0 {
					states[user] = rng.IntN(3)
				}
				if state := states[user]; state > 0 {
					const line = `{"user":"u%d","status":%d,"took":%d}`
					s.addAt(at+int64(user), "shop", fmt.Sprintf(line, user, 250*state, state*rng.IntN(3)))
				}
			}
			if isDirty && rng.IntN(4) == 0 {
				s.addAt(at+9, "shop", "panic: boom")
			}
		}
		minutes := func(choices ...time.Duration) rules.Duration {
			return rules.Duration(choices[rng.IntN(len(choices))] * time.Minute)
		}
		rule := alertOn(shapes[seed%len(shapes)])
		rule.Range = replayed
		rule.Group.Interval = minutes(10, 15)
		rule.Group.QueryOffset = new(minutes(0, 3))
		rule.Group.Limit = []int{0, 3}[rng.IntN(2)]
		rule.Group.Rules[0].For = minutes(0, 25, 30)
		rule.Group.Rules[0].KeepFiringFor = minutes(0, 40)
		rule.Group.Rules[0].Labels = map[string]string{"team": "a", "big": "{{ gt $value 3.0 }}"}
		maxSeries := []int{0, 2}[rng.IntN(2)]
		rule.Options.MaxSeries = func() int { return maxSeries }

		audit, err := Check(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
		require.NoError(t, err)
		require.Empty(t, audit.Unchecked)
		var got []string
		for _, f := range audit.Firings {
			got = append(got, fmt.Sprint(fmt.Sprint(f.From, f.Labels), f.To))
		}
		want := s.notified(rule)
		require.Equal(t, len(want), audit.Replayed.Count, "seed %d", seed)
		require.Len(t, got, min(len(want), rules.MaxListedFirings), "seed %d", seed)
		require.Subset(t, want, got, "seed %d", seed)
		require.Len(t, slices.Compact(slices.Sorted(slices.Values(got))), len(got), "seed %d", seed)
		firings += len(got)
	}
	if !testing.Short() {
		require.Greater(t, firings, 200)
	}
}

func TestReplayOfManyFirings(t *testing.T) {
	testshort.Skip(t)
	lim := limits.DefaultLimits()
	lim.MaxQuerySeries = 10
	s := newLimitedStore(t, inBucket, lim)
	for i := range rules.MaxListedFirings + 100 {
		s.addAt(s.interval.End-int64(i+1)*int64(time.Minute), "auth", fmt.Sprint("peer=", i))
	}
	got := s.audit(`sum by (peer) (count_over_time(@auth | logfmt [5m])) > 0`)
	require.Empty(t, got.Warnings)
	require.Contains(t, got.Summary, "fired 1,100 times in the last day")
	require.Contains(t, got.Facts, "Only 1000 of 1100 firings are listed: the newest, and those still firing.")
	require.Len(t, got.Firings, rules.MaxListedFirings)
	require.Equal(t, "0", got.Firings[rules.MaxListedFirings-1].Labels.Get("peer"))
}

// manyPeers has 400 series that stay in the window of its rule all day.
func manyPeers(t *testing.T) (*store, Rule) {
	s := newStore(t, inBucket)
	for i := range 400 {
		s.addAt(s.interval.End-int64(24*time.Hour), "auth", fmt.Sprint("peer=", i))
	}
	return s, alertOn(`sum by (peer) (count_over_time({service_name="auth"} | logfmt [2d])) > 0`)
}

// requireNewestPart requires that an audit has replayed only the end of the last day, and says so.
func (s *store) requireNewestPart(got Report) {
	s.t.Helper()
	require.Empty(s.t, got.Unchecked)
	require.Empty(s.t, got.Warnings)
	require.Greater(s.t, got.Replayed.Since.UnixNano(), s.interval.End-int64(ReplayedTime))
	require.Contains(s.t, got.Summary, "Only the time since "+got.Replayed.Since.Format("2006-01-02 15:04"))
	require.NotContains(s.t, got.Summary, "last day")
	require.Equal(s.t, s.interval.End, got.Firings[0].To.UnixNano())
}

func TestReplayIsBounded(t *testing.T) {
	testshort.Skip(t)
	s, rule := manyPeers(t)
	rule.Group.Interval = rules.Duration(30 * time.Second)
	got, err := Check(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
	require.NoError(t, err)
	s.requireNewestPart(got)
	require.Regexp(t, "fired 400 times.* still firing, with 400 alerts", got.Summary)
	require.Regexp(t, "highest value in the last day", got.Facts)

	rule.Group.Rules[0].Labels = map[string]string{"size": "{{ $value }}"}
	expanded, err := Check(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
	require.NoError(t, err)
	s.requireNewestPart(expanded)
	require.Greater(t, expanded.Replayed.Since, got.Replayed.Since, "such a label may be expanded for each sample")
}

func TestReplayOfADailyRule(t *testing.T) {
	s := newStore(t, inBucket)
	s.addAt(s.interval.End+int64(3*time.Hour), "shop", "ERROR")
	rule := alertOn(`sum(count_over_time({service_name="shop"} [1d])) > 0`)
	rule.Group.Interval = rules.Duration(24 * time.Hour)
	got, err := Check(s.ctx, s.querier, rule, time.Unix(0, s.interval.End).Add(187*time.Minute))
	require.NoError(t, err)
	require.Contains(t, got.Summary, "Its condition holds now", "the line has come after the last evaluation")

	got, err = Check(s.ctx, s.querier, rule, time.Unix(0, s.interval.End).Add(28*time.Hour))
	require.NoError(t, err)
	require.Contains(t, got.Summary, "fired once")

	rule.Group.Rules[0].For = rules.Duration(5 * time.Minute)
	got, err = Check(s.ctx, s.querier, rule, time.Unix(0, s.interval.End).Add(28*time.Hour))
	require.NoError(t, err)
	require.Contains(t, got.Summary, "cannot tell", "its wait may have begun before the replay")
}

func TestReplaySettings(t *testing.T) {
	s := newStore(t, inBucket)
	for i := range 60 { // The burst lies across a multiple of five minutes.
		s.addAt(s.interval.End-int64(31*time.Minute)+int64(i)*int64(2*time.Second)+1, "shop", "ERROR")
	}
	audit := func(change func(*rules.Group)) Report {
		rule := alertOn(`sum(count_over_time({service_name="shop"} [5m])) > 50`)
		change(&rule.Group)
		got, err := Check(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
		require.NoError(t, err)
		require.Empty(t, got.Warnings)
		require.NotNil(t, got.Firings)
		return got
	}
	got := audit(func(*rules.Group) {})
	require.Regexp(t, "highest value in the last day was 60,", got.Facts)
	require.Len(t, got.Firings, 1)

	got = audit(func(g *rules.Group) { g.Interval = rules.Duration(5 * time.Minute) })
	require.Regexp(t, "highest value in the last day was 30,", got.Facts)
	require.Equal(t, "It would not have fired in the last day.", got.Summary)

	got = audit(func(g *rules.Group) { g.Interval = rules.Duration(5 * time.Second) })
	require.Len(t, got.Firings, 1)
	require.NotZero(t, got.Firings[0].From.Second(), "it fires at its own interval")

	got = audit(func(g *rules.Group) {
		g.Interval = rules.Duration(5 * time.Second)
		g.Rules[0].For = rules.Duration(time.Hour)
	})
	require.Equal(t, "It would not have fired in the last day.", got.Summary)

	got = audit(func(g *rules.Group) { g.Interval = rules.Duration(7 * 24 * time.Hour) })
	require.Empty(t, got.Unchecked)
	require.Contains(t, got.Summary, "no evaluation")

	got = audit(func(g *rules.Group) { g.Rules[0].For = rules.Duration(25 * time.Hour) })
	require.Contains(t, got.Summary, "cannot tell")

	got = audit(func(g *rules.Group) { g.Rules[0].Record = "r" })
	require.Regexp(t, "up to 1 series", got.Facts)
	require.Empty(t, got.Summary)
	require.Empty(t, got.Firings)
}

func TestReplayStaysWithinItsMemory(t *testing.T) {
	testshort.Skip(t)
	s, rule := manyPeers(t)
	const limit = 12 << 20
	budget := membudget.New(limit, limit)
	ctx, _, leave := budget.Enter(s.ctx)
	defer leave()
	got, err := Check(ctx, s.querier, rule, time.Unix(0, s.interval.End))
	require.NoError(t, err)
	s.requireNewestPart(got)
	require.Contains(t, got.Summary, "fired 400 times")
	require.Less(t, budget.Used(), int64(limit/100))
}

// slowStore takes five seconds for each metric query over a range, and notes the shortest of these ranges.
type slowStore struct {
	Store
	shortest time.Duration
}

func (s *slowStore) Query(ctx context.Context, req engine.Request) (engine.Result, error) {
	if metric, ok := req.(engine.MetricRequest); ok && !metric.Instant {
		time.Sleep(5 * time.Second)
		s.shortest = min(s.shortest, time.Duration(metric.End-metric.Start))
	}
	return s.Store.Query(ctx, req)
}

func TestReplayEndsInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, inBucket)
		s.addAt(s.interval.End-int64(time.Minute), "shop", "ERROR")
		rule := alertOn(`sum(count_over_time({service_name="shop"} [7h])) > 0`)
		ctx, cancel := context.WithTimeout(s.ctx, 25*time.Second)
		defer cancel()
		store := &slowStore{Store: s.querier, shortest: ReplayedTime}
		got, err := Check(ctx, store, rule, time.Unix(0, s.interval.End))
		require.NoError(t, err)
		s.requireNewestPart(got)
		require.GreaterOrEqual(t, store.shortest, 7*time.Hour)
	})
}

func TestLinesBetweenTheWindowsOfAReplay(t *testing.T) {
	s := newStore(t, inBucket)
	s.addAt(s.interval.End-int64(150*time.Minute), "shop", "panic: boom")
	const gaps = "Its window of 5m is shorter than its interval of 1h, so the lines in between were not seen."
	rule := alertOn(`sum(count_over_time({service_name="shop"} [5m])) > 0`)
	for interval, count := range map[time.Duration]int{5 * time.Minute: 1, time.Hour: 0} {
		rule.Group.Interval = rules.Duration(interval)
		got, err := Check(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
		require.NoError(t, err)
		require.Equal(t, count, got.Replayed.Count)
		require.Equal(t, count == 0, slices.Contains(got.Facts, gaps))
	}
}

func TestSeriesLimitIsCheckedIfAReplayIsTooLarge(t *testing.T) {
	lim := limits.DefaultLimits()
	lim.MaxQuerySeries = 10
	s := newLimitedStore(t, inBucket, lim)
	for minute := range 180 {
		for peer := range 100 {
			s.addAt(s.interval.End-int64(time.Duration(300-minute)*time.Minute), "auth", fmt.Sprint("peer=", peer))
		}
	}
	rule := alertOn(`sum by (peer) (count_over_time({service_name="auth"} | logfmt [1m])) > 0`)
	rule.Group.Rules[0].Labels = map[string]string{"a": "{{ $value }}", "b": "{{ $value }}", "c": "{{ $value }}"}
	rule.Options.MaxSeries = func() int { return lim.MaxQuerySeries }
	got, err := Check(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
	require.NoError(t, err)
	require.Contains(t, got.Summary, "Only the time since")
	require.Regexp(t, "max_query_series is 10", got.Warnings)
	require.Empty(t, got.Unchecked)
}

// downAfterFailure cannot run the metric queries that follow a failed one.
type downAfterFailure struct {
	Store
	hasFailed bool
}

func (s *downAfterFailure) Query(ctx context.Context, req engine.Request) (engine.Result, error) {
	if _, isMetric := req.(engine.MetricRequest); isMetric && s.hasFailed {
		return engine.Result{}, errors.New("the bucket is down")
	}
	res, err := s.Store.Query(ctx, req)
	s.hasFailed = s.hasFailed || err != nil
	return res, err
}

func TestFailureIsReportedIfTheRestOfAReplayCannotRun(t *testing.T) {
	s := newStore(t, inBucket)
	s.addAt(s.interval.End-int64(5*time.Hour), "shop", "panic: boom")
	s.addAt(s.interval.End-int64(time.Minute), "shop", `{"a":1}`)
	rule := alertOn(`sum by (a) (count_over_time({service_name="shop"} | json [1m])) > 0`)
	got, err := Check(s.ctx, &downAfterFailure{Store: s.querier}, rule, time.Unix(0, s.interval.End))
	require.NoError(t, err)
	require.NotEmpty(t, got.Unchecked)
	require.Regexp(t, "It failed in the last day.*panic: boom", got.Warnings)
}

func TestLowCountsOfPartlyHiddenWindowsAreNoFailure(t *testing.T) {
	lim := limits.DefaultLimits()
	lim.MaxQuerySeries = 10
	s := newLimitedStore(t, inBucket, lim)
	const lookback = 2 * time.Hour
	for peer := range 20 {
		for age := time.Duration(0); age < lookback; age += 5 * time.Minute {
			s.addAt(s.interval.End-int64(age+time.Second), "auth", fmt.Sprintf(`{"peer":%d}`, peer))
		}
	}
	now := time.Unix(0, s.interval.End)
	store := shortLookback{s.querier, now.Add(-lookback).UnixNano()}
	for _, window := range []string{"30m", "1h", "7d"} {
		rule := alertOn(`sum by (peer) (count_over_time({service_name="auth"} | json [` + window + `])) < 4`)
		got, err := Check(s.ctx, store, rule, now)
		require.NoError(t, err)
		require.Empty(t, got.Warnings, window)
		require.Empty(t, got.Unchecked, window)
	}
}

// The first job that the lookback shows has no earlier success while it runs.
func TestShortJobsInPartlyHiddenWindowsAreNoFailure(t *testing.T) {
	lim := limits.DefaultLimits()
	lim.MaxQuerySeries = 10
	s := newLimitedStore(t, inBucket, lim)
	now := time.Unix(0, s.interval.End)
	for peer := range 20 {
		for age := time.Hour; age <= 12*time.Hour; age += time.Hour {
			start := now.Truncate(time.Hour).Add(-age + 2*time.Second)
			s.addAt(start.UnixNano(), "auth", fmt.Sprintf(`{"peer":%d,"msg":"started"}`, peer))
			s.addAt(start.Add(2*time.Minute).UnixNano(), "auth", fmt.Sprintf(`{"peer":%d,"msg":"succeeded"}`, peer))
		}
	}
	store := shortLookback{s.querier, now.Truncate(time.Hour).Add(-12*time.Hour - 30*time.Minute).UnixNano()}
	const last = `max_over_time({service_name="auth"} |= %q | json | unwrap __timestamp__ [7d]) by (peer)`
	got, err := Check(s.ctx, store, alertOn(fmt.Sprintf(last+" unless "+last, "started", "succeeded")), now)
	require.NoError(t, err)
	require.Empty(t, got.Warnings)
	require.Empty(t, got.Unchecked)
}

// withoutSeries cannot list streams.
type withoutSeries struct{ Store }

func (withoutSeries) Series(context.Context, [][]*labels.Matcher, model.Interval) ([]labels.Labels, error) {
	return nil, errors.New("too many streams")
}

func TestReplayRunsAlthoughALookupHasFailed(t *testing.T) {
	s := newStore(t, inBucket)
	s.addAt(s.interval.End-int64(time.Hour), "shop", "ERROR")
	rule := alertOn(`sum(count_over_time({service_name="shop"} [5m])) > 0`)
	got, err := Check(s.ctx, withoutSeries{s.querier}, rule, time.Unix(0, s.interval.End))
	require.NoError(t, err)
	require.Equal(t, "too many streams", got.Unchecked)
	require.Len(t, got.Firings, 1)
}

func TestReplayOfAWeekOmitsPartlyHiddenWindows(t *testing.T) {
	s := newStore(t, inBucket)
	week := model.Interval{Start: s.interval.End - int64(auditedTime), End: s.interval.End}
	for at := week.Start; at <= week.End; at += int64(time.Hour) {
		s.addAt(at, "shop", "tick")
	}
	rule := alertOn(`sum(count_over_time({service_name="shop"} [6h])) < 5`)
	rule.Range = week
	got, err := Check(s.ctx, shortLookback{s.querier, week.Start}, rule, time.Unix(0, week.End))
	require.NoError(t, err)
	require.Equal(t, "It would not have fired in the last 6d18h (max_query_lookback).", got.Summary)
}

func TestFailingRecordingRuleIsNotSaidToSkipLines(t *testing.T) {
	s := newStore(t, inBucket)
	s.addAt(s.interval.End-int64(time.Minute), "shop", "panic: boom")
	rule := alertOn(`sum by (a) (count_over_time({service_name="shop"} | json [5m]))`)
	rule.Group.Rules[0].Alert, rule.Group.Rules[0].Record = "", "lines"
	got, err := Check(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
	require.NoError(t, err)
	require.Regexp(t, "panic: boom.*A recording rule fails on such lines", got.Warnings)
}

func TestTemplatesLimitOnlyTheSamplesThatTheyExpand(t *testing.T) {
	s := newStore(t, inBucket)
	rule := alertOn(`(sum(count_over_time({service_name="shop"} [10s])) or vector(0)) > 1000`)
	rule.Group.Rules[0].Labels = map[string]string{}
	for i := range 6 {
		rule.Group.Rules[0].Labels[fmt.Sprint("l", i)] = "{{ $value }}"
	}
	got, err := Check(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
	require.NoError(t, err)
	require.Empty(t, got.Unchecked)
}
