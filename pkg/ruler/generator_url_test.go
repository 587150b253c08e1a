package ruler

import (
	"encoding/json"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestQueryLink(t *testing.T) {
	const query = `count_over_time({a="b"} |= "x & y" [1m]) > 0`
	external := &url.URL{Scheme: "http", Host: "grafana.example", Path: "/g"}
	require.Equal(t, "http://grafana.example/g/ui/#/explore?q="+url.QueryEscape(query), PageURL(external, query))
	require.NotContains(t, ExploreURL(external, "", query), "datasource")
	link, err := url.Parse(ExploreURL(external, "uid", query))
	require.NoError(t, err)
	require.Equal(t, "/g/explore", link.Path)
	var left struct {
		Datasource string
		Queries    []struct{ Expr, QueryType string }
	}
	require.NoError(t, json.Unmarshal([]byte(link.Query().Get("left")), &left))
	require.Equal(t, "uid", left.Datasource)
	require.Equal(t, query, left.Queries[0].Expr)
}
