package app

// hasAlertmanager reports whether the configuration names an Alertmanager for a tenant.
func (a *App) hasAlertmanager(tenant string) bool {
	cfg, _, err := a.set.AlertmanagerOf(tenant, a.limits.For(tenant))
	return err == nil && len(cfg.URLs) > 0
}
