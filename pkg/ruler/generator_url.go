package ruler

import (
	"encoding/json"
	"net/url"
)

// PageURL returns the link that shows a query on the page of the store at an address.
func PageURL(store *url.URL, expr string) string {
	return store.String() + "/ui/#/explore?q=" + url.QueryEscape(expr)
}

// ExploreURL returns the link that shows a query in the Explore of the Grafana at an address. dataSource is the uid of
// this store there. If it is empty, Grafana uses its default data source.
func ExploreURL(grafana *url.URL, dataSource, expr string) string {
	query := map[string]any{"refId": "A", "expr": expr, "queryType": "range"}
	pane := map[string]any{"queries": []any{query}, "range": map[string]string{"from": "now-1h", "to": "now"}}
	if dataSource != "" {
		pane["datasource"] = dataSource
		query["datasource"] = map[string]string{"type": "loki", "uid": dataSource}
	}
	text, err := json.Marshal(pane)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return grafana.String() + "/explore?left=" + url.QueryEscape(string(text))
}
