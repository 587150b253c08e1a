package app

import (
	"cmp"
	"slices"

	"logstore/pkg/ruler/alertmanager"
)

// alertmanagerURL returns the address of the web page of a tenant's Alertmanager, or "" if the tenant has none.
func (a *App) alertmanagerURL(tenant string) string {
	cfg, _, err := a.set.AlertmanagerOf(tenant, a.limits.For(tenant))
	if err != nil || len(cfg.URLs) == 0 {
		return ""
	}
	address := cfg.URLs[0]
	// The external address is not that of a tenant's own Alertmanager.
	if slices.Equal(cfg.URLs, a.set.Alertmanager.URLs) {
		address = cmp.Or(a.set.Rules.AlertmanagerExternalURL, address)
	}
	return alertmanager.PublicURL(address)
}
