package api

import (
	"net/http"
	"strings"

	"logstore/pkg/querier"
)

// withCacheControl tells the querier whether a request may use cached results.
func withCacheControl(r *http.Request) *http.Request {
	if !bypassesCache(r) {
		return r
	}
	return r.WithContext(querier.WithoutResultsCache(r.Context()))
}

// bypassesCache reports whether a request has Cache-Control: no-cache, which -nocache and Loki's logcli send. The web
// page never means it: a browser adds that header to each download that it must keep out of its own cache.
func bypassesCache(r *http.Request) bool {
	for directive := range strings.SplitSeq(strings.Join(r.Header.Values("Cache-Control"), ","), ",") {
		if strings.EqualFold(strings.TrimSpace(directive), "no-cache") {
			return sourceOf(tagsOf(r)) != "ui"
		}
	}
	return false
}
