package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql/engine"
)

// acceptsIncomplete is the query tag with which the user of a client that shows no warnings takes incomplete answers.
const acceptsIncomplete = "incomplete=ok"

// grafanaAccepts says how Grafana sends that tag.
const grafanaAccepts = "add the header X-Query-Tags: " + acceptsIncomplete + " to its data source"

// whyStrict returns why a request must fail rather than warn of missing lines, or "" if it may warn.
func (a *API) whyStrict(r *http.Request) string {
	switch agent := r.UserAgent(); {
	case a.cfg.StrictReads:
		return "logstore.strict_reads is set"
	case strings.Contains(tagsOf(r), acceptsIncomplete):
		return ""
	case strings.HasPrefix(agent, "loki-logcli/"):
		return "logcli shows no warnings; to get the available lines, add --query-tags=" + acceptsIncomplete
	case strings.HasPrefix(agent, "loki-canary/"):
		return "loki-canary shows no warnings"
	case r.Header.Get("FromAlert") == "true", r.Header.Get("X-Rule-Uid") != "":
		// Which of the two headers arrives depends on the version of Grafana.
		return "Grafana's rules ignore warnings"
	case isGrafanaBefore(agent, 9, 0):
		// Version 9.0 began to run Loki's queries in its backend, whose parser keeps the warnings. Before that, the
		// browser read the response through Grafana's proxy, which sends "Grafana/VERSION".
		return "Grafana before version 9 shows no warnings; to get the available lines, " + grafanaAccepts
	}
	return ""
}

// refuseEmpty returns an error for an empty, incomplete result whose warning the client would drop. Grafana attaches
// warnings to the series of a result, and only since version 11.5 makes a frame for them if there is none.
func refuseEmpty(r *http.Request, res *engine.Result) error {
	dropsWarnings := isEmpty(res.Value) && isGrafanaBefore(r.UserAgent(), 11, 5)
	if !dropsWarnings || strings.Contains(tagsOf(r), acceptsIncomplete) {
		return nil
	}
	why := "Grafana before version 11.5 shows no warnings with an empty result; to get that result, " + grafanaAccepts
	return completeness.Refusal(completeness.WithStrictReads(r.Context(), why), res.Warnings...)
}

func isEmpty(result engine.Value) bool {
	switch v := result.(type) {
	case engine.Streams:
		return len(v) == 0
	case engine.Matrix:
		return len(v) == 0
	case engine.Vector:
		return len(v) == 0
	}
	return false
}

// isGrafanaBefore reports whether a User-Agent names an earlier version of Grafana, or of its fork Plutono. A version
// that is no number is unknown.
func isGrafanaBefore(agent string, major, minor int) bool {
	product, text, _ := strings.Cut(agent, "/")
	if product != "Grafana" && product != "Plutono" {
		return false
	}
	version := make([]int, 2)
	_, _ = fmt.Sscanf(text, "%d.%d", &version[0], &version[1]) // What cannot be read stays zero.
	return version[0] > 0 && slices.Compare(version, []int{major, minor}) < 0
}

// strictContext returns the context for one answer to a request.
func (a *API) strictContext(ctx context.Context, r *http.Request) context.Context {
	if why := a.whyStrict(r); why != "" {
		return completeness.WithStrictReads(ctx, why)
	}
	return ctx
}
