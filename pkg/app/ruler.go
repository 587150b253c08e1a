package app

import (
	"logstore/pkg/ruler"
	"logstore/pkg/ruler/alertmanager"
	"logstore/pkg/ruler/rules"
)

// newRuler builds the ruler over the querier.
func (a *App) newRuler() error {
	store, err := a.buckets.RuleStore(!a.set.API.AuthEnabled)
	if err != nil {
		return err
	}
	a.notifiers = alertmanager.NewTenants(func(tenant string) (alertmanager.Config, string, error) {
		return a.set.AlertmanagerOf(tenant, a.limits.For(tenant))
	}, a.registry, a.logger.With("component", "notifier"))
	deps := ruler.ClusterDeps{
		Members: a.members, Server: a.rpcServer, Tasks: a.tasks, Ready: a.sourcesReady, RingChanged: a.ring.Changed,
		Evaluates: a.runsJobs(),
		Ruler: ruler.Deps{
			Store: store, State: a.state.Alerts, Query: a.querier.QueryRule, Logs: a.querier.QueryRuleLines, Notify: a.notify, Record: a.record,
			Owns: func(tenant, namespace, group string) bool {
				return a.ring.OwnsShard(tenant, namespace+"\x00"+group, a.limits.For(tenant).RulerTenantShardSize)
			},
			Limits: a.limits, Logger: a.logger.With("component", "ruler"), Registerer: a.registry, Tracer: a.tracer,
		},
	}
	if a.set.Clustered {
		deps.Compare = a.set.Ruler.PollInterval
	}
	a.ruler, err = ruler.NewCluster(a.set.Ruler, deps)
	return err
}

// notify sends alerts to the Alertmanagers of a tenant.
func (a *App) notify(tenant string, alerts []rules.DueAlert) {
	out := make([]alertmanager.Alert, len(alerts))
	for i, al := range alerts {
		link := ruler.PageURL(a.set.Ruler.ExternalURL, al.Expr)
		if a.set.Rules.LinksToGrafana {
			link = ruler.ExploreURL(a.set.Ruler.ExternalURL, a.set.Rules.DataSource, al.Expr)
		}
		out[i] = alertmanager.Alert{Labels: al.Labels, Annotations: al.Annotations, StartsAt: al.FiredAt, EndsAt: al.ValidUntil, GeneratorURL: link}
		if !al.ResolvedAt.IsZero() {
			out[i].EndsAt = al.ResolvedAt
		}
	}
	a.notifiers.Send(tenant, out)
}
