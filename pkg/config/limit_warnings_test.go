package config

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
)

func TestRetentionWarnings(t *testing.T) {
	for selector, want := range map[string]string{
		`{app="a", env=~"dev|test"}`:         "",
		`{detected_level="error"}`:           "not a stream label",
		`{app="a", detected_level!="error"}`: "not a stream label",
		`{trace_id=~".+"}`:                   "not a stream label",
		`{app="a", app="b"}`:                 "contradict",
		`{app="shadowed"}`:                   "never applies",
	} {
		t.Run(selector, func(t *testing.T) {
			c := Defaults()
			c.Compactor.RetentionEnabled = true
			c.Limits.RetentionStream = []limits.StreamRetention{
				{Selector: `{app="shadowed"}`, Priority: 2, Period: 48 * time.Hour},
				{Selector: selector, Priority: 1, Period: 96 * time.Hour},
			}
			warnings := strings.Join(c.warnings(func(string) bool { return false }), "\n")
			if want == "" {
				require.Empty(t, warnings)
				return
			}
			require.Contains(t, warnings, "limits_config.retention_stream[1]: "+selector)
			require.Contains(t, warnings, want)
		})
	}
}

func TestOverrideWarnings(t *testing.T) {
	byLevel := []limits.StreamRetention{{Selector: `{detected_level="error"}`, Period: 48 * time.Hour}}
	for name, c := range map[string]struct {
		tenant          string
		auth, retention bool
		streams         []limits.StreamRetention
		want            string
	}{
		"a tenant":          {"acme", true, true, nil, ""},
		"the only tenant":   {"fake", false, true, nil, ""},
		"without tenants":   {"acme", false, true, nil, "auth_enabled is false"},
		"a pattern":         {"team-*", true, true, nil, "exact name"},
		"a list":            {"a,b", true, true, nil, "exact name"},
		"without retention": {"acme", true, false, nil, "retention_enabled is false"},
		"a level":           {"acme", true, true, byLevel, "overrides.acme.retention_stream[0]"},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := Defaults()
			cfg.AuthEnabled, cfg.Compactor.RetentionEnabled = c.auth, c.retention
			l := cfg.Limits.Limits
			l.RetentionPeriod, l.RetentionStream = 48*time.Hour, c.streams
			warnings := strings.Join(cfg.OverrideWarnings(map[string]limits.Limits{c.tenant: l}), "\n")
			require.Contains(t, warnings, c.want)
			require.Equal(t, c.want == "", warnings == "")
		})
	}
}
