package ruler

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/ruler/rules"
)

func TestAlertOfARemovedRuleIsResolvedAtOnce(t *testing.T) {
	edit := func(change func(*rules.Rule)) func(*testing.T, *testCluster, *member) {
		return func(t *testing.T, c *testCluster, _ *member) {
			g := alerting(time.Hour)
			change(&g.Rules[0])
			c.put(t, g)
		}
	}
	remove := func(t *testing.T, _ *testCluster, m *member) {
		require.NoError(t, m.DeleteGroup(t.Context(), "t", "ns", "g"))
	}
	move := func(change func(*rules.Group)) func(*testing.T, *testCluster, *member) {
		return func(t *testing.T, c *testCluster, m *member) {
			g := alerting(time.Hour)
			g.Name = "h"
			change(&g)
			c.put(t, g)
			remove(t, c, m)
		}
	}
	for name, test := range map[string]struct {
		change func(*testing.T, *testCluster, *member)
		want   rules.State
	}{
		"the group is deleted":    {remove, rules.Inactive},
		"the rule is renamed":     {edit(func(r *rules.Rule) { r.Alert = "B" }), rules.Inactive},
		"a label is changed":      {edit(func(r *rules.Rule) { r.Labels["team"] = "bank" }), rules.Inactive},
		"the query is changed":    {edit(func(r *rules.Rule) { r.Expr = "vector(2)" }), rules.Firing},
		"the group is reassigned": {func(_ *testing.T, c *testCluster, _ *member) { c.own("b") }, rules.Firing},
		"the group is renamed":    {move(func(*rules.Group) {}), rules.Firing},
		"the rule moves, with another query": {move(func(g *rules.Group) {
			g.Rules[0].Expr = "vector(2)"
		}), rules.Firing},
		"a label moves to the new group": {move(func(g *rules.Group) {
			g.Labels, g.Rules[0].Labels = g.Rules[0].Labels, nil
		}), rules.Firing},
		"the new group adds a label": {move(func(g *rules.Group) {
			g.Labels = map[string]string{"env": "prod"}
		}), rules.Inactive},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newTestCluster(t)
				c.put(t, alerting(time.Hour))
				m := c.start(t, "a")
				defer m.stop()
				time.Sleep(untilEvaluation(time.Hour) + time.Second)
				require.Equal(t, rules.Firing, m.lastSent().State)

				test.change(t, c, m)
				m.Changed("test")
				synctest.Wait()
				require.Equal(t, test.want, m.lastSent().State)
			})
		})
	}
}

func TestDeliveryWarnings(t *testing.T) {
	at := time.Date(2026, 3, 17, 14, 5, 0, 0, time.UTC)
	warnings := deliveryWarnings([]rules.GroupStatus{
		{},
		{Undelivered: &rules.Undelivered{Since: at.Add(time.Minute), Reason: "connection refused"}},
		{Undelivered: &rules.Undelivered{Since: at.Add(time.Hour), Reason: "no answer in time", Working: 1}},
		{Undelivered: &rules.Undelivered{Since: at, Reason: "connection refused"}},
	})
	require.Len(t, warnings, 2)
	require.Contains(t, warnings[0], "not delivered to Alertmanager: connection refused, since 2026-03-17T14:05:00Z")
	require.Contains(t, warnings[1], "not delivered to every Alertmanager: no answer in time")
}

func TestLossWarningLastsADay(t *testing.T) {
	at := time.Date(2026, 3, 17, 14, 5, 0, 0, time.UTC)
	groups := []rules.GroupStatus{{Rules: []rules.RuleStatus{
		{Name: "A", History: []rules.Incident{{}, {Undelivered: 2, UndeliveredAt: at.Add(-time.Hour)}}},
		{Name: "B", History: []rules.Incident{{Undelivered: 1, UndeliveredAt: at}}},
	}}}
	require.Contains(t, lossWarnings(groups, at)[0], "ended: 3, most recently for the rule B at 2026-03-17T14:05:00Z")
	require.Contains(t, lossWarnings(groups, at.Add(lossWarningTime))[0], "ended: 1,")
	require.Empty(t, lossWarnings(groups, at.Add(lossWarningTime+time.Second)))
}
