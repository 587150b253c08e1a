package api

import (
	"net/http"
	"strings"

	"logstore/pkg/auth"
)

const readOnlyReason = "this store is read-only (-read-only, or mode: RO of the index shipper)"

// errReadOnlyPush is no 4xx, after which shippers drop a batch. After 503 their retry may reach a store that writes.
var errReadOnlyPush = &statusError{
	status: http.StatusServiceUnavailable,
	text:   readOnlyReason + ": send pushes to Loki",
}

// refusalOf returns the error with which a read-only store answers a route, or nil if it serves the route.
func refusalOf(route Route) error {
	staysInProcess := route.Path == "/log_level" || route.Path == pathRunningQuery
	switch {
	case strings.HasSuffix(route.Path, "/tail"):
		return &statusError{status: http.StatusForbidden, text: readOnlyReason + ": it gets no new lines to tail"}
	case !route.Changes || staysInProcess:
		return nil
	case route.Scope == auth.Write:
		return errReadOnlyPush
	}
	return &statusError{status: http.StatusForbidden, text: readOnlyReason + ": changes are not allowed"}
}

// unlessReadOnly returns the handler of a route, or in a read-only store the handler that refuses the route.
func (a *API) unlessReadOnly(route Route, h http.Handler) http.Handler {
	refusal := refusalOf(route)
	if !a.cfg.ReadOnly || refusal == nil {
		return h
	}
	return a.withErrors(func(http.ResponseWriter, *http.Request) error { return refusal })
}
