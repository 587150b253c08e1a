package api

import (
	"context"
	"net/http"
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
	}
	return ""
}

// strictContext returns the context for one answer to a request.
func (a *API) strictContext(ctx context.Context, r *http.Request) context.Context {
	if why := a.whyStrict(r); why != "" {
		return completeness.WithStrictReads(ctx, why)
	}
	return ctx
}
