package ruler

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/ruler/rules"
)

func alerting(interval time.Duration) rules.Group {
	rule := rules.Rule{Alert: "A", Expr: "vector(1)", Labels: map[string]string{"team": "shop"}}
	return rules.Group{Name: "g", Interval: rules.Duration(interval), Limit: 2, Rules: []rules.Rule{rule}}
}

func (c *testCluster) answer(query func(context.Context) ([]rules.Sample, error)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.query = query
}

func series(name string, values ...string) func(context.Context) ([]rules.Sample, error) {
	return func(context.Context) (out []rules.Sample, _ error) {
		for _, value := range values {
			out = append(out, rules.Sample{Labels: labels.FromStrings(name, value)})
		}
		return out, nil
	}
}

func failure(context.Context) ([]rules.Sample, error) { return nil, errors.New("too many series") }

func (m *member) rule() rules.RuleStatus {
	synctest.Wait()
	return m.Status("t")[0].Rules[0]
}

func (m *member) lastSent() rules.DueAlert {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.alerts[len(m.alerts)-1]
}

// untilEvaluation returns the time until the next evaluation of the group of alerting.
func untilEvaluation(interval time.Duration) time.Duration {
	run := runner{key: key{"t", "ns", "g"}, eval: rules.NewEvaluator(alerting(interval), rules.Options{})}
	return time.Until(run.evalTimestamp(time.Now()).Add(interval))
}

func TestAlertOutlivesTrouble(t *testing.T) {
	for name, query := range map[string]func(context.Context) ([]rules.Sample, error){
		"the query fails":       failure,
		"the limit is exceeded": series("app", "a", "b", "c"),
		"alerts collide":        series("team", "a", "b"),
		"the query hangs": func(ctx context.Context) ([]rules.Sample, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newTestCluster(t)
				c.put(t, alerting(time.Minute))
				m := c.start(t, "a")
				defer m.stop()
				time.Sleep(time.Minute)

				c.answer(query)
				for range 30 {
					time.Sleep(time.Minute)
					require.Equal(t, "firing", m.rule().State)
					require.Positive(t, time.Until(m.lastSent().ValidUntil))
				}
			})
		})
	}
}

func TestSlowGroup(t *testing.T) {
	const interval = 6 * time.Hour
	run := func(name string, test func(*testing.T, *testCluster, *member)) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newTestCluster(t)
				c.put(t, alerting(interval))
				time.Sleep(untilEvaluation(interval) + interval - time.Minute)
				a := c.start(t, "a")
				defer a.stop()
				test(t, c, a)
			})
		})
	}

	run("a restart keeps its alert", func(t *testing.T, c *testCluster, a *member) {
		time.Sleep(90 * time.Minute)
		before := a.rule().Alerts
		a.kill()
		a = c.start(t, "a")
		defer a.stop()
		require.Equal(t, before, a.rule().Alerts)

		time.Sleep(2 * time.Minute)
		require.Equal(t, rules.Firing, a.lastSent().State, "Alertmanager may have restarted, too")
	})
	run("a new owner keeps its alert", func(t *testing.T, c *testCluster, a *member) {
		time.Sleep(90 * time.Minute)
		before := a.rule().Alerts
		c.own("b")
		a.Changed("test")
		synctest.Wait()
		b := c.start(t, "b")
		defer b.stop()
		require.Equal(t, before, b.rule().Alerts)
	})
	run("a missed first evaluation is made up for", func(t *testing.T, c *testCluster, a *member) {
		time.Sleep(5 * time.Second)
		a.kill()
		time.Sleep(time.Minute)
		a = c.start(t, "a")
		defer a.stop()
		require.Equal(t, "firing", a.rule().State)
	})
	run("an evaluation follows a long outage", func(t *testing.T, c *testCluster, a *member) {
		time.Sleep(2 * time.Minute)
		a.stop()
		time.Sleep(3 * interval)
		a = c.start(t, "a")
		defer a.stop()
		require.Equal(t, "firing", a.rule().State)
	})
	run("a failure stays visible", func(t *testing.T, c *testCluster, a *member) {
		c.answer(failure)
		time.Sleep(2 * time.Minute)
		a.kill()
		a = c.start(t, "a")
		defer a.stop()
		require.Equal(t, "too many series", a.rule().LastError)
		require.Equal(t, 1.0, testutil.ToFloat64(a.metrics.failing))

		c.answer(nil)
		time.Sleep(interval)
		require.Empty(t, a.rule().LastError)
		require.Zero(t, testutil.ToFloat64(a.metrics.failing))
	})
}

func TestHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t)
		g := alerting(time.Minute)
		c.put(t, g)
		a := c.start(t, "a")
		defer a.stop()

		var want []rules.Incident
		for range 12 {
			fired := time.Now().Add(untilEvaluation(time.Minute)).UTC()
			want = append([]rules.Incident{{FiredAt: fired, ResolvedAt: fired.Add(2 * time.Minute)}}, want...)
			for _, apps := range [][]string{{"a"}, {"b"}, nil, nil} {
				c.answer(series("app", apps...))
				time.Sleep(time.Minute)
			}
		}
		want = want[:10]
		require.Equal(t, want, a.rule().History)

		a.kill()
		time.Sleep(3 * DefaultConfig.ForOutageTolerance)
		c.own("b")
		b := c.start(t, "b")
		defer b.stop()
		require.Equal(t, want, b.rule().History, "after a takeover")

		g.Rules[0].Labels["team"] = "mail"
		c.put(t, g)
		b.Changed("test")
		require.Equal(t, "mail", b.rule().Labels["team"])
		require.Equal(t, want, b.rule().History, "after an edit")
	})
}
