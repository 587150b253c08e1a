package api

import (
	"context"
	"net/http"
	"strconv"
	"strings"

	"logstore/pkg/cluster/completeness"
)

// acceptsIncomplete is the query tag with which the user of a client that shows no warnings takes incomplete answers.
const acceptsIncomplete = "incomplete=ok"

// whyStrict returns why a request must fail rather than warn of missing lines, or "" if it may warn.
func (a *API) whyStrict(r *http.Request) string {
	switch agent := r.UserAgent(); {
	case a.cfg.StrictReads:
		return "logstore.strict_reads is set"
	case strings.Contains(tagsOf(r), acceptsIncomplete):
		return ""
	case strings.HasPrefix(agent, "loki-logcli/"):
		return "logcli shows no warnings; to get the lines that are there, add --query-tags=" + acceptsIncomplete
	case strings.HasPrefix(agent, "loki-canary/"):
		return "loki-canary shows no warnings"
	case r.Header.Get("FromAlert") == "true", r.Header.Get("X-Rule-Uid") != "":
		// Which of the two headers arrives depends on the version of Grafana.
		return "Grafana's rules ignore warnings"
	case isOldGrafana(agent):
		return "Grafana before version 9 shows no warnings; to get the lines that are there, add the header " +
			"X-Query-Tags: " + acceptsIncomplete + " to its data source"
	}
	return ""
}

// isOldGrafana reports whether a User-Agent names a version of Grafana, or of its fork Plutono, that shows no warnings.
// Version 9.0 began to run Loki's queries in its backend, whose parser keeps the warnings. Before that, the browser
// read the response through Grafana's proxy, which sends "Grafana/VERSION". A version that is no number is unknown.
func isOldGrafana(agent string) bool {
	const firstWithWarnings = 9
	product, version, _ := strings.Cut(agent, "/")
	if product != "Grafana" && product != "Plutono" {
		return false
	}
	digits, _, _ := strings.Cut(version, ".")
	major, err := strconv.Atoi(digits)
	return err == nil && major > 0 && major < firstWithWarnings
}

// strictContext returns the context for one answer to a request.
func (a *API) strictContext(ctx context.Context, r *http.Request) context.Context {
	if why := a.whyStrict(r); why != "" {
		return completeness.WithStrictReads(ctx, why)
	}
	return ctx
}
