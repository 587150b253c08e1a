//go:build linux

package model

import (
	"hash/crc32"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
)

// A viewer says whose lines a request reads: a value of X-Scope-OrgID, and behind each " where " one selector of a
// label policy for the first tenant.
const where = " where "

var policies = []string{
	`{app="a"}`,
	`{env!="prod"}`,
	`{app="b", i=~"[0-3]"}` + where + `{env=""}`,
}

// parsedPolicies spares parsing a policy for each line. Only the goroutine that judges answers uses it.
var parsedPolicies = map[string][]*labels.Matcher{}

// headersOf returns the headers of a viewer's requests.
func headersOf(viewer string) http.Header {
	parts := strings.Split(viewer, where)
	h := http.Header{}
	h.Set("X-Scope-OrgID", parts[0])
	for _, selector := range parts[1:] {
		h.Add("X-Prom-Label-Policy", tenants[0]+":"+url.QueryEscape(selector))
	}
	return h
}

// sees reports whether a viewer may read a line.
func sees(viewer string, l *line) bool {
	parts := strings.Split(viewer, where)
	if parts[0] != "*" && !slices.Contains(strings.Split(parts[0], "|"), l.tenant) {
		return false
	}
	return len(parts) == 1 || l.tenant != tenants[0] || slices.ContainsFunc(parts[1:], func(selector string) bool {
		if parsedPolicies[selector] == nil {
			parsedPolicies[selector], _ = syntax.ParseMatchers(selector)
		}
		return len(refeval.Select([]refeval.Entry{l.Entry}, parsedPolicies[selector])) > 0
	})
}

// seesSeveral reports whether the streams that a viewer reads have the label of their tenant.
func seesSeveral(viewer string) bool {
	header, _, _ := strings.Cut(viewer, where)
	return strings.ContainsAny(header, "|*")
}

// askVariant follows some queries by the same one for another viewer, while the caches have the first answer, or by a
// count of distinct values or an alert over the same streams. The text of the query chooses.
func (w *world) askVariant(m *member, op Op) {
	q, choice := *op.Query, crc32.ChecksumIEEE([]byte(op.Query.Text))
	_, isNames := nameQueries[q.Kind]
	policy := where + policies[int(choice/16)%len(policies)]
	switch choice %= 16; {
	case choice < 4:
		q.Tenant += policy
		w.count("queries with a label policy")
	case isNames || strings.Contains(q.Text, "| keep"): // the reference does not know that keep leaves __tenant_id__
		return
	case choice < 7:
		q.Tenant = "*" + []string{"", "", policy}[choice-4]
		w.count("queries of all tenants")
	case choice < 10 && q.Kind != kindLogs && q.Window != allWindows:
		field := []string{"n", "trace", "level"}[choice-7]
		q.Text = "approx_count_distinct(" + field + ", {app=~`.+`} | logfmt | __error__=`` [10m]) by (app)"
	case choice < 12 && !seesSeveral(q.Tenant) && hasSearch(q.Text):
		w.alert(m, q.Tenant, searchRules)
		return
	case choice < 12 && !seesSeveral(q.Tenant):
		w.alert(m, q.Tenant, alertExprs)
		return
	default:
		return
	}
	if isNames {
		w.askNames(m, &q, op.N)
	} else {
		w.askAs(m, &q, op)
	}
}
