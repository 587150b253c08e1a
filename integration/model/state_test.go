//go:build linux

package model

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"time"
)

// What clients do to the state that is not logs.
const (
	opSave       = "save"        // a rule group or a saved query is written or deleted
	opCancel     = "cancel"      // the last delete request is cancelled, if there is still time
	opCheckState = "check-state" // every member lists all rule groups, saved queries and delete requests
)

// The kinds of items.
const (
	kindGroup = "rule group"
	kindSaved = "saved query"
)

const (
	groupsPath = "/loki/api/v1/rules/kept"
	savedPath  = "/logstore/api/v1/saved_queries"
	deletePath = "/loki/api/v1/delete"
)

// Item names a rule group or a saved query of the first tenant.
type Item struct {
	Kind string
	Name string
}

// absent is the version of an item that does not exist. Any other version is a number in the item's query.
const absent = 0

// itemVersions has the versions that each item may have. There are several after a write that was not acknowledged.
type itemVersions map[Item][]int

func (v itemVersions) of(item Item) []int {
	if versions, known := v[item]; known {
		return versions
	}
	return []int{absent}
}

// sendItem writes a version of an item, or deletes the item.
func (w *world) sendItem(m *member, item Item, version int) response {
	tenant := tenants[0]
	switch {
	case item.Kind == kindGroup && version == absent:
		return w.send(m, tenant, http.MethodDelete, groupsPath+"/"+item.Name, nil, nil)
	case item.Kind == kindGroup:
		const group = `{name: %s, interval: 5m, rules: [{alert: A, expr: "vector(%d) < 0"}]}`
		return w.send(m, tenant, http.MethodPost, groupsPath, nil, fmt.Appendf(nil, group, item.Name, version))
	case version == absent:
		return w.send(m, tenant, http.MethodDelete, savedPath, url.Values{"name": {item.Name}}, nil)
	}
	const query = `{"name": %q, "query": "vector(%d)"}`
	return w.send(m, tenant, http.MethodPut, savedPath, nil, fmt.Appendf(nil, query, item.Name, version))
}

func (w *world) save(m *member, item Item, version int) {
	wasCalm, before := w.calm(), w.items.of(item)
	r := w.sendItem(m, item, version)
	w.trace("%s takes version %d of %v: %s", m, version, item, r)
	wasAbsent := r.status == http.StatusNotFound && version == absent && slices.Contains(before, absent)
	switch {
	case r.status == http.StatusAccepted, r.status == http.StatusNoContent, wasAbsent:
		w.items[item] = []int{version}
		w.count("items written or deleted")
	case r.unavailable() && !(wasCalm && w.calm()):
		w.items[item] = append(before, version)
	default:
		w.fail(refused, "%s refuses version %d of %v, which may have the versions %d: %s", m, version, item, before, r)
	}
}

// cancel cancels the last delete request in a calm cluster, and waits until all members must know that.
func (w *world) cancel(m *member) {
	last := len(w.oracle.deletes) - 1
	if last < 0 || !w.calm() {
		return
	}
	request := w.oracle.deletes[last]
	tooLate := time.Since(request.sent) > w.cfg.cancelPeriod()-time.Minute
	if !request.counts() || tooLate {
		return
	}

	r := w.send(m, request.tenant, http.MethodDelete, deletePath, url.Values{"request_id": {request.id}}, nil)
	if r.status != http.StatusNoContent {
		w.fail(refused, "%s does not cancel the delete request %s: %s", m, request.query, r)
	}
	w.oracle.cancelLast()
	w.count("delete requests cancelled")
	time.Sleep(pollTime)
}

// cancelLast records that the last delete request is cancelled. The model has not followed the replicas of its lines
// meanwhile, so only the lines that were in the bucket before are required again.
func (o *oracle) cancelLast() {
	last := len(o.deletes) - 1
	request := o.deletes[last]
	request.cancelled = true
	for _, l := range o.all {
		switch {
		case l.presence != forbidden || l.deletedBy != last:
		case request.hidStored[l]:
			l.presence, l.stored = required, true
		default:
			l.presence = optional
		}
	}
}

// checkState demands that all members of a calm cluster list exactly the state that the clients have made.
func (w *world) checkState() {
	for _, m := range w.members {
		if !m.serving() || !w.calm() {
			continue
		}
		w.checkItems(m, kindGroup, groupsPath)
		w.checkItems(m, kindSaved, savedPath)
		for _, tenant := range tenants {
			w.checkRequests(m, tenant)
		}
		w.count("states judged")
	}
}

// listedItem matches the name and the version of an item, in the YAML of rule groups and the JSON of saved queries.
var listedItem = regexp.MustCompile(`(?s)name"?: ?"?(\w+).*?vector\((\d+)\)`)

func (w *world) checkItems(m *member, kind, path string) {
	r := w.send(m, tenants[0], http.MethodGet, path, nil, nil)
	noGroups := kind == kindGroup && r.status == http.StatusNotFound
	if (r.status != http.StatusOK && !noGroups) || len(r.warnings()) > 0 {
		w.fail(unavailable, "%s does not list each %s: %s", m, kind, r)
	}

	listed := map[Item]int{}
	for _, match := range listedItem.FindAllStringSubmatch(string(r.body), -1) {
		version, err := strconv.Atoi(match[2])
		w.must(err)
		listed[Item{Kind: kind, Name: match[1]}] = version
	}
	for _, item := range slices.AppendSeq(slices.Collect(maps.Keys(listed)), maps.Keys(w.items)) {
		got, want := listed[item], w.items.of(item)
		switch {
		case item.Kind != kind || slices.Contains(want, got):
		case got == absent:
			w.fail(stateLost, "%s lacks the %s %s", m, kind, item.Name)
		default:
			w.fail(stateUnwanted, "%s has version %d of the %s %s, not one of %d", m, got, kind, item.Name, want)
		}
	}
}

func (w *world) checkRequests(m *member, tenant string) {
	var list []listedRequest
	r := w.send(m, tenant, http.MethodGet, deletePath, nil, nil)
	if r.status != http.StatusOK {
		w.fail(unavailable, "%s does not list the delete requests: %s", m, r)
	}
	w.must(json.Unmarshal(r.body, &list))

	unacknowledged := 0
	for _, request := range w.oracle.deletes {
		i := slices.IndexFunc(list, func(listed listedRequest) bool { return listed.ID == request.id })
		switch {
		case request.tenant != tenant:
		case request.id == "":
			unacknowledged++
		case i < 0 && !request.cancelled:
			w.fail(unlisted, "%s does not list the delete request %s", m, request.query)
		case i >= 0 && request.cancelled:
			w.fail(stateUnwanted, "%s lists the cancelled delete request %s", m, request.query)
		case i >= 0:
			list = slices.Delete(list, i, i+1)
		}
	}
	if len(list) > unacknowledged {
		w.fail(stateUnwanted, "%s lists delete requests that no client has sent: %+v", m, list)
	}
}
