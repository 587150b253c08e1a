package docs

import (
	"strings"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

func limitOneTenant(r *recipe) {
	overrides := r.next()
	r.write("overrides.yaml", overrides)
	r.merge("auth_enabled: true")
	r.configure(r.next())
	r.store.Args = append(r.store.Args, "-runtime-config.reload-period=100ms")
	r.store.Start()

	finds := func(tenant string) bool {
		return strings.Contains(r.run("logstore query -q -since=20d -org-id="+tenant+` '{app="shop"}'`), "ten days old")
	}
	for _, tenant := range []string{"acme", "other"} {
		r.push("app=shop -org-id="+tenant, 10*day, "ten days old")
	}
	require.False(r, finds("acme"))
	require.True(r, finds("other"))

	r.write("overrides.yaml", "overrides: {acme: {ingestion_rate_mb: many}}")
	harness.Eventually(r.T, patience, "the invalid file is reported", func() bool {
		return strings.Contains(r.store.Log(), "runtime configuration not reloaded")
	})
	require.False(r, finds("acme"))

	r.write("overrides.yaml", strings.Replace(overrides, "7d", "14d", 1))
	harness.Eventually(r.T, patience, "the new limit applies", func() bool { return finds("acme") })
}
