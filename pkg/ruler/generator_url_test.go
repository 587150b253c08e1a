package ruler

import (
	"encoding/json"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/ruler/rules"
)

func TestQueryLink(t *testing.T) {
	const query = `count_over_time({a="b"} |= "x & y" [1m]) > 0`
	incident := rules.Link{Expr: query, From: time.UnixMilli(1000), To: time.UnixMilli(2000)}
	external := &url.URL{Scheme: "http", Host: "grafana.example", Path: "/g"}
	require.Equal(t, "http://grafana.example/g/ui/#/explore?q="+url.QueryEscape(query)+"&from=1000&to=2000&tenant=a&as=search",
		PageURL(external, "a", incident))
	require.NotContains(t, ExploreURL(external, "", "", incident), "datasource")
	link, err := url.Parse(ExploreURL(external, "uid", "", incident))
	require.NoError(t, err)
	require.Equal(t, "/g/explore", link.Path)
	var left struct {
		Datasource string
		Range      map[string]string
		Queries    []struct{ Expr, QueryType string }
	}
	require.NoError(t, json.Unmarshal([]byte(link.Query().Get("left")), &left))
	require.Equal(t, map[string]string{"from": "1000", "to": "2000"}, left.Range)
	require.Equal(t, "uid", left.Datasource)
	require.Equal(t, query, left.Queries[0].Expr)
}
