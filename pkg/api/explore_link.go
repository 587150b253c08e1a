package api

import (
	"net/http"

	"logstore/pkg/ruler"
)

// redirectExplore answers a link to Grafana's Explore with a redirect to the same query on the store's page. Alerts
// have such links to this store if ruler.external_url is its address.
func redirectExplore(w http.ResponseWriter, r *http.Request) error {
	// The location is relative, so that it also holds behind a proxy that adds a prefix.
	w.Header().Set("Location", ruler.PageOfExplore(r.URL.Query().Get("left")))
	w.WriteHeader(http.StatusFound)
	return nil
}
