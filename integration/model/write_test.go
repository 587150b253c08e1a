//go:build linux

package model

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"logstore/pkg/logql/syntax"
)

// push sends a batch, and returns its lines if the push is acknowledged.
func (w *world) push(m *member, b *Batch) []*line { return w.pushAs(m, b, "") }

// pushAs is push with a variant, such as asRelease070.
func (w *world) pushAs(m *member, b *Batch, variant string) []*line {
	lines, wasCalm, demanded := w.oracle.linesOf(b), w.calm(), w.mustAccept(m)
	w.flushed = false
	if !w.cfg.Levels && variant == asRelease070 {
		variant = "" // Then no release has stored levels.
	}
	w.oracle.sending(lines, variant)
	r := w.sendLines(m, b.Tenant, lines, variant)
	if len(w.net.partition.cutOff) > 0 || !m.serving() {
		w.episode.mayHoldAlone[m.index] = true
	}
	if !w.judgePush(m, lines, r, demanded && w.mustAccept(m), wasCalm && w.calm()) {
		return nil
	}
	return lines
}

// judgePush records the answer to a push, and reports whether the push is acknowledged. A push to a calm cluster has
// all its replicas.
func (w *world) judgePush(m *member, lines []*line, r response, demanded, calm bool) bool {
	w.trace("push to %s: %s", m, r)
	acknowledged, replicas := r.status == http.StatusNoContent, 1
	if calm {
		replicas = w.sure.Replicas
	}
	w.oracle.pushed(lines, acknowledged, replicas)
	switch {
	case acknowledged:
		w.count("pushes acknowledged")
	case demanded || !r.unavailable():
		w.fail(refused, "%s refuses a push: %s", m, r)
	default:
		w.count("pushes refused")
	}
	return acknowledged
}

func (w *world) delete(m *member, q *Query) {
	from, to := w.cfg.bounds(q)
	if q.Window == liveWindow {
		to = to.Add(-time.Second) // a request may not reach into the future
	}
	expr, err := syntax.Parse(q.Text)
	w.must(err)
	wasCalm := w.calm()
	params := url.Values{"query": {q.Text}, "start": {fmt.Sprint(from.Unix())}, "end": {fmt.Sprint(to.Unix())}}
	if q.Search != "" {
		params.Del("query")
		params.Set("search", q.Search)
	}
	r := w.send(m, q.Tenant, http.MethodPost, deletePath, params, nil)
	w.trace("delete at %s: %s", m, r)
	if q.Window == liveWindow {
		// An end in the current second reaches up to the moment of the request. Only later pushes have such lines.
		to = time.Now().Add(time.Millisecond)
	} else if q.Search != "" {
		to = to.Add(-time.Nanosecond) // The range of a search excludes its end.
	}
	request := &deleteRequest{
		tenant: q.Tenant,
		query:  expr.(*syntax.LogQuery),
		from:   from.UnixNano(),
		to:     to.UnixNano(),
		sent:   time.Now(),
	}
	if r.status == http.StatusNoContent {
		request.id = r.header.Get("X-Delete-Request-ID")
		w.count("delete requests")
	} else if !r.unavailable() || wasCalm && w.calm() {
		w.fail(refused, "%s refuses a delete request: %s", m, r)
	}
	w.oracle.deleted(request)
	if q.Search != "" && len(request.hidStored) > 0 {
		w.count("searches that delete lines")
	}
	if wasCalm && w.calm() {
		w.allKnowDeletes()
	}
}

func (w *world) allKnowDeletes() {
	for _, m := range w.members {
		m.knows = len(w.oracle.deletes)
	}
}

// listedRequest is a delete request as a member lists it.
type listedRequest struct {
	ID     string `json:"request_id"`
	Query  string
	Status string
}

// statusOf returns the status with which a member lists a delete request. It is empty if the member does not list it.
func (w *world) statusOf(m *member, request *deleteRequest) string {
	var list []listedRequest
	r := w.send(m, request.tenant, http.MethodGet, deletePath, nil, nil)
	if json.Unmarshal(r.body, &list) == nil {
		for _, listed := range list {
			if listed.ID == request.id {
				return listed.Status
			}
		}
	}
	return ""
}

// isProcessed reports whether all members list a delete request as processed.
func (w *world) isProcessed(request *deleteRequest) bool {
	for _, m := range w.members {
		absentReader := w.cfg.isReader(m.index) && !m.serving()
		if !absentReader && w.statusOf(m, request) != "processed" {
			return false
		}
	}
	return true
}

func (w *world) findProcessed() {
	for _, request := range w.oracle.deletes {
		if !request.processed && request.counts() && w.isProcessed(request) {
			request.processed = true
			w.count("delete requests processed")
		}
	}
}

// checkCompactorDone demands that all delete requests are processed, and that lines are gone whose retention ended
// more than a day ago.
func (w *world) checkCompactorDone() {
	w.findProcessed()
	for _, request := range w.oracle.deletes {
		if request.counts() && !request.processed {
			w.fail(stuck, "the delete request %s is not processed", request.query)
		}
	}
	for _, tenant := range tenants {
		visible, _ := w.list(w.members[0], tenant, allWindows)
		for _, l := range visible {
			if w.cfg.Labelling && time.Since(time.Unix(0, l.Timestamp)) > w.cfg.Retention {
				w.count("lines that outlive others by their label")
			}
			if period := w.cfg.retention(l); period > 0 && time.Since(time.Unix(0, l.Timestamp)) > period+day {
				w.fail(stuck, "retention has not removed %s", l)
			}
		}
	}
}
