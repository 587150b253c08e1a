package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"

	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql/engine"
)

func TestStrictUserAgents(t *testing.T) {
	for agent, strict := range map[string]bool{
		"loki-logcli/3.7.6":            true,
		"Grafana/6.7.4":                true,
		"Grafana/7.5.17":               true,
		"Grafana/8.5.27":               true,
		"Grafana/8.4.0-beta1":          true,
		"Plutono/7.5.49":               true,
		"Grafana/9.0.0":                false,
		"Grafana/10.4.2":               false,
		"Grafana/13.0.0 my-client/1.4": false,
		"Grafana/0.0.0":                false,
		"Grafana/dev":                  false,
		"Grafana":                      false,
		"GrafanaAgent/0.40.0":          false,
		"mcp-grafana/1.2.0":            false,
		"Go-http-client/1.1":           false,
		"":                             false,
	} {
		r := &http.Request{Header: http.Header{"User-Agent": {agent}}}
		assert.Equal(t, strict, new(API).whyStrict(r) != "", agent)

		r.Header.Set("X-Query-Tags", acceptsIncomplete)
		assert.Empty(t, new(API).whyStrict(r), agent)
	}
}

func TestEmptyIncompleteResults(t *testing.T) {
	for agent, dropsWarning := range map[string]bool{
		"Grafana/9.5.2":              true,
		"Grafana/10.4.2":             true,
		"Grafana/11.4.8+security-01": true,
		"Grafana/11.5.0":             false,
		"Grafana/12.0.1":             false,
		"Grafana/dev":                false,
		"curl/8.5.0":                 false,
	} {
		r := &http.Request{Header: http.Header{"User-Agent": {agent}}}
		fails := func(value engine.Value, warnings ...string) bool {
			return refuseEmpty(r, &engine.Result{Value: value, Warnings: warnings}) != nil
		}
		for _, empty := range []engine.Value{engine.Streams{}, engine.Matrix{}, engine.Vector{}} {
			assert.Equal(t, dropsWarning, fails(empty, completeness.WarnTail), agent)
			assert.False(t, fails(empty), agent)
			assert.False(t, fails(empty, "a warning of another kind"), agent)
		}
		assert.False(t, fails(engine.Matrix{{}}, completeness.WarnTail), agent)

		r.Header.Set("X-Query-Tags", acceptsIncomplete)
		assert.False(t, fails(engine.Matrix{}, completeness.WarnTail), agent)
	}
}
