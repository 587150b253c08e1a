package ruler

import (
	"context"
	"fmt"
	"slices"
	"time"

	"logstore/pkg/model/tenant"
	"logstore/pkg/ruler/rules"
)

// deliveryTimeout bounds how long a listing of rules waits for the delivery status of other members.
const deliveryTimeout = 2 * time.Second

// lossWarningTime is how long a listing warns of alerts that have ended undelivered. The history keeps them for longer.
const lossWarningTime = 24 * time.Hour

// The beginnings of the warnings about notifications, by which the web page tells them from other warnings.
const (
	// WarnUndelivered means that alerts do not reach an Alertmanager now.
	WarnUndelivered = "notifications are not delivered"
	// WarnEndedUndelivered means that alerts have fired and ended without reaching an Alertmanager.
	WarnEndedUndelivered = "notifications were not delivered"
)

// DeliveryWarnings returns a warning for each reason why a member does not deliver the alerts of a tenant, and one for
// the alerts that have recently ended undelivered. Members that do not answer in time are left out.
func (m *Cluster) DeliveryWarnings(ctx context.Context, id string) []string {
	ctx, cancel := context.WithTimeout(tenant.Inject(ctx, id), deliveryTimeout)
	defer cancel()
	groups, _ := m.gatherStatus(ctx, id)
	return deliveryWarnings(groups)
}

// deliveryWarnings returns one warning for each reason in the groups, with the earliest time of that reason.
func deliveryWarnings(groups []rules.GroupStatus) (warnings []string) {
	var failures []rules.Undelivered
	for i := range groups {
		if f := groups[i].Undelivered; f != nil {
			failures = append(failures, *f)
		}
	}
	slices.SortFunc(failures, func(a, b rules.Undelivered) int { return a.Since.Compare(b.Since) })

	seen := map[string]bool{}
	for _, f := range failures {
		if seen[f.Reason] {
			continue
		}
		seen[f.Reason] = true
		to := "Alertmanager"
		if f.Working > 0 {
			to = "every Alertmanager"
		}
		warnings = append(warnings, fmt.Sprintf(WarnUndelivered+" to %s: %s, since %s; "+
			"check ruler.alertmanager_url and the store's log", to, f.Reason, f.Since.UTC().Format(time.RFC3339)))
	}
	return append(warnings, lossWarnings(groups, time.Now())...)
}

// lossWarnings returns a warning if alerts have recently fired and ended without reaching an Alertmanager.
func lossWarnings(groups []rules.GroupStatus, now time.Time) []string {
	var (
		lost     int
		last     time.Time
		lastRule string
	)
	for i := range groups {
		for j := range groups[i].Rules {
			rule := &groups[i].Rules[j]
			for _, incident := range rule.History {
				if now.Sub(incident.UndeliveredAt) > lossWarningTime {
					continue
				}
				lost += incident.Undelivered
				if incident.UndeliveredAt.After(last) {
					last, lastRule = incident.UndeliveredAt, rule.Name
				}
			}
		}
	}
	if lost == 0 {
		return nil
	}
	return []string{fmt.Sprintf(
		WarnEndedUndelivered+" for alerts that have ended: %d, most recently for the rule %s at %s",
		lost, lastRule, last.UTC().Format(time.RFC3339))}
}

// confirmResolutions takes the resolved alerts out of the group's state if they have been delivered. It reports whether
// there were any.
func (run *runner) confirmResolutions() bool {
	run.sending.Lock()
	defer run.sending.Unlock()
	if allDelivered := run.r.deps.AllDelivered; allDelivered != nil && !allDelivered(run.key.tenant) {
		return false
	}
	return run.eval.ConfirmResolutions()
}

// resolveRemoved tells Alertmanager that the alerts of a stopped runner have ended, because their rules were removed.
func (run *runner) resolveRemoved(got *loaded) {
	resolutions := func(stored ...storedGroup) []rules.DueAlert {
		var others []*rules.Group
		for i := range stored {
			if e := &stored[i]; e.namespace != run.key.namespace || e.group.Name != run.key.group {
				others = append(others, &e.group)
			}
		}
		return run.eval.Resolutions(time.Now(), others)
	}
	if len(resolutions()) > 0 {
		// A reading is not atomic: it may have this group without a rule, and yet miss the earlier edit that moved it.
		later := got.later()
		stored := append(got.sorted(run.key.tenant), later.sorted(run.key.tenant)...)
		if ended := resolutions(stored...); len(ended) > 0 {
			run.r.deps.Notify(run.key.tenant, ended)
		}
	}
	run.r.dirty.Store(true) // The saved state still has the alerts.
}
