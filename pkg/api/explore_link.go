package api

import (
	"encoding/json"
	"net/http"
	"net/url"
)

// redirectExplore answers a link to Grafana's Explore with a redirect to the same query on the store's page. Alerts
// have such links to this store if ruler.external_url is its address. An unreadable link leads to an empty query.
func redirectExplore(w http.ResponseWriter, r *http.Request) error {
	var pane struct {
		Queries []struct{ Expr string }
	}
	// The location is relative, so that it also holds behind a proxy that adds a prefix.
	location := "ui/#/explore"
	if json.Unmarshal([]byte(r.URL.Query().Get("left")), &pane) == nil && len(pane.Queries) > 0 {
		location += "?q=" + url.QueryEscape(pane.Queries[0].Expr)
	}
	w.Header().Set("Location", location)
	w.WriteHeader(http.StatusFound)
	return nil
}
