package check

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// renderRetentions checks which combinations of retention and Loki's retention_period the chart takes.
func renderRetentions(t *testing.T) {
	t.Helper()
	const (
		period  = "extraConfig.limits_config.retention_period="
		enabled = "extraConfig.compactor.retention_enabled="
		ignored = "nothing would expire"
		shorter = "may delete logs that retention"
	)
	f := func(want string, values ...string) {
		t.Helper()
		out, log, err := runHelm(t, "template", "logs", chart, "--set", strings.Join(values, ","))
		require.Equal(t, want == ignored || want == shorter, err != nil, "%s: %s", values, log)
		require.Contains(t, string(out)+string(log), want, values)
	}
	f(ignored, period+"744h")
	f(ignored, period+"744h", "retention=744h", enabled+"false")
	f(ignored, period+"744h", "extraArgs={-compactor.retention-enabled=false}")
	f(shorter, period+"168h", "retention=2160h")
	f(shorter, period+"4w", "retention=30d")
	f(shorter, period+"30d", "retention=30d12h")
	f(shorter, period+"30d", "retention=0d")
	f(shorter, period+"${KEEP}", "retention=30d")

	f("retention_enabled: false", period+"0s")
	f("retention_enabled: false", period+"0")
	f("retention_enabled: false", "extraConfig.limits_config.ingestion_rate_mb=20")
	f("retention_period: 31d", period+"31d", "retention=744h")
	f("retention_period: 1y", period+"1y", "retention=2160h")
	f("retention_period: 0s", period+"0s", "retention=744h")
	f("retention_period: 744h", period+"744h", enabled+"true")
	f("retention_period: 744h", period+"744h", "extraArgs={-compactor.retention-enabled}")
	f("retention_period: '${KEEP}'", period+"${KEEP}", enabled+"true")
}
