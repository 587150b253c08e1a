package app

import "logstore/pkg/savedqueries"

// newSavedQueries builds the store of saved queries over the buckets of the index.
func (a *App) newSavedQueries() (*savedqueries.Store, error) {
	buckets, err := a.buckets.Index()
	if err != nil {
		return nil, err
	}
	return savedqueries.New(a.set.SavedQueries, buckets...), nil
}

// hasAlertmanager reports whether the configuration names an Alertmanager for a tenant.
func (a *App) hasAlertmanager(tenant string) bool {
	cfg, _, err := a.set.AlertmanagerOf(tenant, a.limits.For(tenant))
	return err == nil && len(cfg.URLs) > 0
}
