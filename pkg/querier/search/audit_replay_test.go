package search

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/internal/testshort"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/ruler/rules"
)

func alertOn(expr string) AuditedRule {
	return AuditedRule{
		Group: rules.Group{Name: "g", Rules: []rules.Rule{{Alert: "A", Expr: expr}}},
		Options: rules.Options{
			ExternalURL:     &url.URL{},
			DefaultInterval: time.Minute,
			Logger:          slog.New(slog.DiscardHandler),
		},
	}
}

// notified runs a ruler over the last day, and returns the times in the notifications that it sends.
func (s *store) notified(rule AuditedRule) (fired []string) {
	e := rules.NewEvaluator(rule.Group, rule.Options)
	now := time.Unix(0, s.interval.End).UTC()
	offset := rule.Options.OffsetOf(&rule.Group)
	ends := map[string]time.Time{}
	for ts := now.Add(offset - replayedTime); !ts.After(now); ts = ts.Add(e.Interval()) {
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
		states := make([]int, 4)
		for at := s.interval.End - int64(26*time.Hour); at < s.interval.End; at += int64(7 * time.Minute) {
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
		rule.Group.Interval = minutes(10, 15)
		rule.Group.QueryOffset = new(minutes(0, 3))
		rule.Group.Limit = []int{0, 3}[rng.IntN(2)]
		rule.Group.Rules[0].For = minutes(0, 25, 30)
		rule.Group.Rules[0].KeepFiringFor = minutes(0, 40)
		rule.Group.Rules[0].Labels = map[string]string{"team": "a", "big": "{{ gt $value 3.0 }}"}
		maxSeries := []int{0, 2}[rng.IntN(2)]
		rule.Options.MaxSeries = func() int { return maxSeries }

		audit, err := AuditRule(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
		require.NoError(t, err)
		require.Empty(t, audit.Unchecked)
		var got []string
		for _, f := range audit.Firings {
			got = append(got, fmt.Sprint(fmt.Sprint(f.From, f.Labels), f.To))
		}
		want := s.notified(rule)
		require.Equal(t, slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(got)), "seed %d", seed)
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
	for i := range maxFirings + 100 {
		s.addAt(s.interval.End-int64(i+1)*int64(time.Minute), "auth", fmt.Sprint("peer=", i))
	}
	got := s.audit(`sum by (peer) (count_over_time(@auth | logfmt [5m])) > 0`)
	require.Empty(t, got.Warnings)
	require.Contains(t, got.Summary, "fired 1,100 times in the last day")
	require.Contains(t, got.Facts, "Only the last 1000 of 1100 firings are listed.")
	require.Len(t, got.Firings, maxFirings)
	require.Equal(t, "0", got.Firings[maxFirings-1].Labels.Get("peer"))
}

func TestReplayIsBounded(t *testing.T) {
	testshort.Skip(t)
	s := newStore(t, inBucket)
	for i := range 400 {
		s.addAt(s.interval.End-int64(24*time.Hour), "auth", fmt.Sprint("peer=", i))
	}
	rule := alertOn(`sum by (peer) (count_over_time({service_name="auth"} | logfmt [2d])) > 0`)
	rule.Group.Interval = rules.Duration(30 * time.Second)
	got, err := AuditRule(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
	require.NoError(t, err)
	require.Contains(t, got.Summary, "fired 400 times")
	require.Regexp(t, "replayed every 2m30s instead of every 30s", got.Facts)
	require.Regexp(t, "highest value", got.Facts)
	require.Empty(t, got.Unchecked)
	require.Empty(t, got.Warnings)

	rule.Group.Rules[0].Labels = map[string]string{"size": "{{ $value }}"}
	got, err = AuditRule(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
	require.NoError(t, err)
	require.Regexp(t, "replayed every 12m30s", got.Facts, "such a label may be expanded for each sample")

	rule.Group.Rules[0].Expr += ` or sum(count_over_time({service_name="auth"} [30s])) > 0`
	got, err = AuditRule(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
	require.NoError(t, err)
	require.Contains(t, got.Summary, "too many series", "no step may be longer than a window")
	require.Empty(t, got.Unchecked)
}

func TestReplayOfADailyRule(t *testing.T) {
	s := newStore(t, inBucket)
	s.addAt(s.interval.End+int64(3*time.Hour), "shop", "ERROR")
	rule := alertOn(`sum(count_over_time({service_name="shop"} [1d])) > 0`)
	rule.Group.Interval = rules.Duration(24 * time.Hour)
	got, err := AuditRule(s.ctx, s.querier, rule, time.Unix(0, s.interval.End).Add(187*time.Minute))
	require.NoError(t, err)
	require.Contains(t, got.Summary, "fired once")

	rule.Group.Rules[0].For = rules.Duration(5 * time.Minute)
	got, err = AuditRule(s.ctx, s.querier, rule, time.Unix(0, s.interval.End).Add(28*time.Hour))
	require.NoError(t, err)
	require.Contains(t, got.Summary, "too long to tell", "its wait may have begun before the replay")
}

func TestReplaySettings(t *testing.T) {
	s := newStore(t, inBucket)
	for i := range 60 { // The burst lies across a multiple of five minutes.
		s.addAt(s.interval.End-int64(31*time.Minute)+int64(i)*int64(2*time.Second)+1, "shop", "ERROR")
	}
	audit := func(change func(*rules.Group)) Audit {
		rule := alertOn(`sum(count_over_time({service_name="shop"} [5m])) > 50`)
		change(&rule.Group)
		got, err := AuditRule(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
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
	require.Regexp(t, "replayed every 10s instead of every 5s", got.Facts)
	require.Len(t, got.Firings, 1)

	got = audit(func(g *rules.Group) {
		g.Interval = rules.Duration(5 * time.Second)
		g.Rules[0].For = rules.Duration(time.Hour)
	})
	require.Contains(t, got.Summary, "too long to tell")

	got = audit(func(g *rules.Group) { g.Interval = rules.Duration(7 * 24 * time.Hour) })
	require.Empty(t, got.Unchecked)

	got = audit(func(g *rules.Group) { g.Rules[0].For = rules.Duration(25 * time.Hour) })
	require.Contains(t, got.Summary, "cannot tell")

	got = audit(func(g *rules.Group) { g.Rules[0].Record = "r" })
	require.Regexp(t, "up to 1 series", got.Facts)
	require.Empty(t, got.Summary)
	require.Empty(t, got.Firings)
}

func TestReplayReturnsTheMemoryOfEachAttempt(t *testing.T) {
	testshort.Skip(t)
	s := newStore(t, inBucket)
	for i := range 400 {
		s.addAt(s.interval.End-int64(24*time.Hour), "auth", fmt.Sprint("peer=", i))
	}
	rule := alertOn(`sum by (peer) (count_over_time({service_name="auth"} | logfmt [2d])) > 0`)
	const limit = 12 << 20
	budget := membudget.New(limit, limit)
	ctx, _, leave := budget.Enter(s.ctx)
	defer leave()
	got, err := AuditRule(ctx, s.querier, rule, time.Unix(0, s.interval.End))
	require.NoError(t, err)
	require.Contains(t, got.Summary, "fired 400 times")
	require.Regexp(t, "replayed every .* instead of every 1m", got.Facts)
	require.Less(t, budget.Used(), int64(limit/100))
}

func TestLinesBetweenTheWindowsOfAReplay(t *testing.T) {
	s := newStore(t, inBucket)
	for at := s.interval.End - int64(26*time.Hour); at < s.interval.End; at += int64(time.Minute) {
		s.addAt(at, "shop", choose(at%int64(time.Hour) == int64(20*time.Minute), "panic: boom", `{"a":1}`))
	}
	audit := func(expr string) Audit {
		rule := alertOn(expr)
		rule.Group.Interval = rules.Duration(time.Hour)
		got, err := AuditRule(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
		require.NoError(t, err)
		require.Empty(t, got.Unchecked)
		return got
	}
	warnings := func(expr string) []string { return audit(expr).Warnings }
	const shop = `(count_over_time({service_name="shop"} `
	require.Regexp(t, "It failed in the last day", warnings(`sum by (a) `+shop+`| json [5m])) > 1000`))
	require.Empty(t, warnings(`sum`+shop+`|= "panic" [5m])) / sum by (host) `+shop+`[5m])) > 0.5`))
	require.Regexp(t, "cannot match", warnings(`sum`+shop+`[5m])) / sum by (service_name) `+shop+`[5m])) > 0.5`))

	got := audit(`sum` + shop + `|= "panic" [5m])) > 0`)
	require.Regexp(t, "highest value in the last day was 1,", got.Facts)
	require.Contains(t, got.Summary, "Its condition held")
	require.Contains(t, audit(`sum`+shop+`|= "panic" [5m])) > 1`).Summary, "would not have fired")

	s.addAt(s.interval.End-s.interval.End%int64(time.Hour)-int64(150*time.Minute), "shop", `{"a":2}`)
	const parsed = `sum by (a) ` + shop + `!= ":1" | json [5m]))`
	for _, condition := range []string{` > 0`, ` == 1`, ` > 0 and on () vector(1)`, ``} {
		got = audit(parsed + condition)
		require.Regexp(t, "It failed in the last day", got.Warnings, condition)
		require.Contains(t, got.Summary, "Its condition held", condition)
	}
	for _, condition := range []string{` > 1`, ` == 2`, ` > 1 and on () vector(1)`} {
		require.Contains(t, audit(parsed+condition).Summary, "would not have fired", condition)
	}
}

func TestIncidentsBetweenLongSteps(t *testing.T) {
	lim := limits.DefaultLimits()
	lim.MaxQuerySeries = 10
	s := newLimitedStore(t, inBucket, lim)
	hour := s.interval.End - s.interval.End%int64(time.Hour) - int64(5*time.Hour)
	for i := range 60 { // The burst lies across a full hour.
		s.addAt(hour+int64(time.Duration(4*i-119)*time.Second), "shop", `{"a":"error"}`)
		s.addAt(hour+int64(70*time.Minute), "auth", fmt.Sprint("peer=", i))
	}
	s.addAt(hour+int64(80*time.Minute), "shop", "panic: boom")
	audit := func(expr string, interval, wait time.Duration) Audit {
		rule := alertOn(expr)
		rule.Group.Interval, rule.Group.Rules[0].For = rules.Duration(interval), rules.Duration(wait)
		got, err := AuditRule(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
		require.NoError(t, err)
		require.Empty(t, got.Unchecked)
		return got
	}
	const shop = `sum(count_over_time({service_name="shop"} `

	got := audit(shop+`[1h])) > 40`, time.Hour, 0)
	require.Regexp(t, "highest value in the last day was 60,", got.Facts)
	require.Contains(t, got.Summary, "Its condition held")
	require.Contains(t, audit(shop+`[1h])) > 60`, time.Hour, 0).Summary, "would not have fired")
	require.Contains(t, audit(shop+`[1h])) > 40`, 10*time.Minute, 2*time.Hour).Summary, "would not have fired")
	require.Contains(t, audit(shop+`[5m])) > 40`, 6*time.Minute, 0).Summary, "would not have fired")
	require.Contains(t, audit(shop+`[5m])) > 40`, 7*time.Minute, 0).Summary, "fired once", "between two fine steps")

	got = audit(shop+`[5m])) > 9 and `+shop+`| json | a!="b" [5m])) > 9`, time.Hour, 0)
	require.Contains(t, got.Summary, "fired once")
	require.Regexp(t, "It failed in the last day", got.Warnings)

	got = audit(`sum by (peer) (count_over_time({service_name="auth"} | logfmt [5m])) > 0`, time.Hour, 0)
	require.Regexp(t, "number of series", got.Warnings)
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
	got, err := AuditRule(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
	require.NoError(t, err)
	require.Contains(t, got.Summary, "too many series")
	require.Regexp(t, "number of series", got.Warnings)
	require.Empty(t, got.Unchecked)
}

// fullAfterFailure has no memory for the metric queries that follow a failed one.
type fullAfterFailure struct {
	AuditStore
	hasFailed bool
}

func (s *fullAfterFailure) Query(ctx context.Context, req engine.Request) (engine.Result, error) {
	if _, isMetric := req.(engine.MetricRequest); isMetric && s.hasFailed {
		return engine.Result{}, engine.ErrMaxMemory
	}
	res, err := s.AuditStore.Query(ctx, req)
	s.hasFailed = s.hasFailed || err != nil
	return res, err
}

func TestFailureIsReportedIfTheRestOfAReplayCannotRun(t *testing.T) {
	s := newStore(t, inBucket)
	s.addAt(s.interval.End-int64(5*time.Hour), "shop", "panic: boom")
	s.addAt(s.interval.End-int64(time.Minute), "shop", `{"a":1}`)
	rule := alertOn(`sum by (a) (count_over_time({service_name="shop"} | json [1m])) > 0`)
	got, err := AuditRule(s.ctx, &fullAfterFailure{AuditStore: s.querier}, rule, time.Unix(0, s.interval.End))
	require.NoError(t, err)
	require.NotEmpty(t, got.Unchecked)
	require.Regexp(t, "It failed in the last day.*panic: boom", got.Warnings)
}

func TestFailuresAreFoundInPartlyHiddenWindows(t *testing.T) {
	lim := limits.DefaultLimits()
	lim.MaxQuerySeries = 10
	s := newLimitedStore(t, inBucket, lim)
	s.addAt(s.interval.End-int64(3*time.Hour), "shop", "panic: boom")
	s.addAt(s.interval.End-int64(time.Minute), "shop", `{"peer":1}`)
	for peer := range 20 {
		s.addAt(s.interval.End-int64(3*time.Hour), "auth", fmt.Sprintf(`{"peer":%d}`, peer))
	}
	now := time.Unix(0, s.interval.End)
	store := shortLookback{s.querier, now.Add(-12 * time.Hour).UnixNano()}
	for service, failure := range map[string]string{"shop": "panic: boom", "auth": "number of series"} {
		count := `sum by (peer) (count_over_time({service_name="` + service + `"} | json [5m] offset %s))`
		got, err := AuditRule(s.ctx, store, alertOn(fmt.Sprintf(count+" unless "+count, "0s", "1d")), now)
		require.NoError(t, err)
		require.Regexp(t, "It failed in the last day.*"+failure, got.Warnings)
		require.Empty(t, got.Unchecked)
	}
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
		got, err := AuditRule(s.ctx, store, rule, now)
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
	got, err := AuditRule(s.ctx, store, alertOn(fmt.Sprintf(last+" unless "+last, "started", "succeeded")), now)
	require.NoError(t, err)
	require.Empty(t, got.Warnings)
	require.Empty(t, got.Unchecked)
}

// fullBefore has no memory for the metric queries that begin before a time.
type fullBefore struct {
	AuditStore
	time int64
}

func (s fullBefore) Query(ctx context.Context, req engine.Request) (engine.Result, error) {
	if metric, ok := req.(engine.MetricRequest); ok && metric.Start < s.time {
		return engine.Result{}, engine.ErrMaxMemory
	}
	return s.AuditStore.Query(ctx, req)
}

func TestPastSilenceOfTooManySeriesIsFoundInAPartlyHiddenWindow(t *testing.T) {
	lim := limits.DefaultLimits()
	lim.MaxQuerySeries = 10
	s := newLimitedStore(t, inBucket, lim)
	for peer := range 20 {
		for _, age := range []time.Duration{8 * time.Hour, time.Hour} {
			s.addAt(s.interval.End-int64(age), "auth", fmt.Sprintf(`{"peer":%d}`, peer))
		}
	}
	now := time.Unix(0, s.interval.End)
	store := shortLookback{s.querier, now.Add(-12 * time.Hour).UnixNano()}
	rule := alertOn(`time() - max_over_time({service_name="auth"} | json | unwrap __timestamp__ [7d]) by (peer) > 7200`)
	got, err := AuditRule(s.ctx, store, rule, now)
	require.NoError(t, err)
	require.Regexp(t, "It failed in the last day.*number of series", got.Warnings)

	got, err = AuditRule(s.ctx, fullBefore{store, now.Add(-time.Hour).UnixNano()}, rule, now)
	require.NoError(t, err)
	require.Empty(t, got.Unchecked)
	require.Contains(t, got.Facts, "Earlier steps need too much memory, so they were not checked for failures.")
	require.NotContains(t, got.Summary, "1d")
}

func TestFailingRecordingRuleIsNotSaidToSkipLines(t *testing.T) {
	s := newStore(t, inBucket)
	s.addAt(s.interval.End-int64(time.Minute), "shop", "panic: boom")
	rule := alertOn(`sum by (a) (count_over_time({service_name="shop"} | json [5m]))`)
	rule.Group.Rules[0].Alert, rule.Group.Rules[0].Record = "", "lines"
	got, err := AuditRule(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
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
	got, err := AuditRule(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
	require.NoError(t, err)
	require.Empty(t, got.Unchecked)
}
