//go:build linux

package model

import (
	"bytes"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"time"

	"github.com/prometheus/prometheus/model/labels"
)

// exportRoute replaces the path of query_range for a log query that is exported.
const exportRoute = "export"

// exportRecord is a line of an export.
type exportRecord struct {
	Timestamp string
	Line      string
	Labels    map[string]string
	Status    string
	Entries   int
	Warnings  []string
	Explain   json.RawMessage
}

// get sends a request that reads. It returns an export in the form of query_range, so that both are judged alike.
func (w *world) get(m *member, tenant, path string, params url.Values) response {
	if path != exportRoute {
		return w.send(m, tenant, http.MethodGet, "/loki/api/v1/"+path, params, nil)
	}
	params = maps.Clone(params)
	params.Set("incomplete", "ok")
	r := w.send(m, tenant, http.MethodGet, "/logstore/api/v1/export", params, nil)
	if r.status != http.StatusOK {
		return r // An aborted export has the status 0.
	}

	var last exportRecord
	var entries []exportRecord
	for text := range bytes.Lines(r.body) {
		last = exportRecord{}
		w.must(json.Unmarshal(text, &last))
		if last.Timestamp != "" {
			entries = append(entries, last)
		}
	}
	ended := last.Status == "complete" || last.Status == "incomplete" && len(last.Warnings) > 0
	if !ended || last.Entries != len(entries) {
		w.fail(wrong, "%s ends an export of %d entries with %+v", m, len(entries), last)
	}
	w.count("exports judged")

	var streams []*jsonStream
	byLabels := map[labels.Labels]*jsonStream{}
	for i, e := range entries {
		before := entries[max(i-1, 0)].Timestamp // All timestamps have the same number of digits.
		if before != e.Timestamp && (before < e.Timestamp) != (params.Get("direction") == "forward") {
			w.fail(wrong, "%s exports %s after %s", m, e.Timestamp, before)
		}
		key := labels.FromMap(e.Labels)
		if byLabels[key] == nil {
			byLabels[key] = &jsonStream{Stream: e.Labels}
			streams = append(streams, byLabels[key])
		}
		byLabels[key].Values = append(byLabels[key].Values, []any{e.Timestamp, e.Line})
	}
	data := map[string]any{"resultType": "streams", "result": streams, "explain": last.Explain}
	var err error
	r.body, err = json.Marshal(map[string]any{"warnings": last.Warnings, "data": data})
	w.must(err)
	return r
}

// shopPages are queries over the lines of the shop.
var shopPages = []string{"{app=~`.+`}", "{source=`logfmt`} != `placed` | logfmt | n > 100"}

// askInPages asks for pages that begin within the same blocks of the second minute, and then for an export.
func (d *drawer) askInPages(tenant string, texts ...string) {
	ask := func(q Query) { d.add(Op{Kind: opAsk, Members: d.all()[:1], Query: &q, N: 1}) }
	for i, text := range texts {
		q := Query{Kind: kindLogs, Tenant: tenant, Window: shopWindow, Text: text, Limit: 40, Backward: i%2 == 1}
		for page := range time.Duration(7) {
			q.Skip, q.Until = (70+page)*time.Second, (110-page)*time.Second
			ask(q)
		}
		q.Skip, q.Until, q.Limit, q.Exported = 0, 0, allLines, true
		ask(q)
	}
}
