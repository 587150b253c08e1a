package app

import (
	"cmp"
	"context"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/model"
	"logstore/pkg/querier/fanout"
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
		ReadOnly:  a.readOnly(),
		Ruler: ruler.Deps{
			Store: store, State: a.state.Alerts, Query: a.querier.QueryRule, Logs: a.querier.QueryRuleLines, Notify: a.notify, Record: a.record,
			Undelivered: func(tenant string) *rules.Undelivered {
				return (*rules.Undelivered)(a.notifiers.Failure(tenant))
			},
			DeliveredSince: a.notifiers.DeliveredSince,
			AllDelivered:   a.notifiers.AllDelivered,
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
	for i := range alerts {
		out[i] = a.outgoingAlert(tenant, &alerts[i])
	}
	a.notifiers.Send(tenant, out)
}

func (a *App) tryAlert(ctx context.Context, tenant string, alert *rules.DueAlert) ([]alertmanager.Answer, error) {
	return a.notifiers.Try(ctx, tenant, a.outgoingAlert(tenant, alert))
}

// outgoingAlert returns an alert as Alertmanager gets it.
func (a *App) outgoingAlert(tenant string, alert *rules.DueAlert) alertmanager.Alert {
	if !a.set.API.AuthEnabled {
		tenant = ""
	}
	link := ruler.PageURL(a.set.Ruler.ExternalURL, tenant, alert.Link)
	if a.set.Rules.LinksToGrafana {
		link = ruler.ExploreURL(a.set.Ruler.ExternalURL, a.set.Rules.DataSource, tenant, alert.Link)
	}
	return alertmanager.Alert{
		Labels:       outgoingLabels(tenant, &alert.Alert),
		Annotations:  alert.Annotations,
		StartsAt:     alert.FiredAt,
		EndsAt:       cmp.Or(alert.ResolvedAt, alert.ValidUntil),
		GeneratorURL: link,
	}
}

// outgoingLabels adds the tenant, if there is one, to the labels of an alert. Alertmanager identifies alerts by their
// labels, so equal rules of two tenants would resolve each other's alerts. A rule cannot choose the label. A stream
// label of that name may tell two alerts apart, so it is renamed, as in a query of several tenants.
func outgoingLabels(tenant string, alert *rules.Alert) labels.Labels {
	if tenant == "" {
		return alert.Labels
	}
	b := labels.NewBuilder(alert.Labels)
	if alert.Labels.Get(model.TenantLabel) != alert.Series.Get(model.TenantLabel) {
		b.Del(model.TenantLabel)
	}
	return fanout.OfTenant(b, b.Labels(), tenant)
}
