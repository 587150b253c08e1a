package security

import (
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

func TestAdminSeesTheQueriesOfReadableTenants(t *testing.T) {
	t.Parallel()
	const queries = "/logstore/api/v1/queries"
	s := startTeamsStore(t)
	for _, org := range []string{"red", "blue", "green"} {
		options := &websocket.DialOptions{HTTPHeader: http.Header{"Authorization": {"Bearer reader"}}}
		options.HTTPHeader.Set("X-Scope-OrgID", org)
		target := s.URL + "/loki/api/v1/tail?query=" + url.QueryEscape(`{a="b"}`)
		conn, _, err := websocket.Dial(t.Context(), target, options)
		require.NoError(t, err)
		conn.CloseRead(t.Context())
	}
	listed := func(user, org string) (tenants []string) {
		var answer struct{ Queries []struct{ Tenant string } }
		require.NoError(t, json.Unmarshal([]byte(s.ask(http.StatusOK, "GET", queries, user, org, "")), &answer))
		for _, q := range answer.Queries {
			tenants = append(tenants, q.Tenant)
		}
		slices.Sort(tenants)
		return tenants
	}
	harness.Eventually(t, time.Minute, "all tails are listed", func() bool { return len(listed("operator", "*")) == 3 })
	require.Equal(t, []string{"blue", "red"}, listed("lead", "*"))
	require.Equal(t, []string{"blue"}, listed("blue-admin", "*"))
	require.Equal(t, []string{"red"}, listed("operator", "red"))
	require.Contains(t, s.ask(http.StatusOK, "GET", queries, "operator", "red", ""), `"source":"reader"`)
	require.NotContains(t, s.ask(http.StatusOK, "GET", queries, "reader", "red", ""), `"source"`, "whose tail it is")
	require.Empty(t, listed("reader", "*"))

	s.ask(http.StatusNotFound, "DELETE", queries+"/*", "blue-admin", "blue", "")
	s.ask(http.StatusForbidden, "GET", "/loki/api/v1/labels", "lead", "*", "")
}

func TestLogNamesTheUser(t *testing.T) {
	t.Parallel()
	s := startTeamsStore(t)
	s.ask(http.StatusNoContent, "POST", newDeleteRequest(), "blue-admin", "", "")
	list := s.ask(http.StatusOK, "GET", "/loki/api/v1/delete", "blue-admin", "", "")
	id := regexp.MustCompile(`"request_id":"(\w+)"`).FindStringSubmatch(list)[1]
	s.ask(http.StatusNoContent, "DELETE", "/loki/api/v1/delete?request_id="+id, "operator", "blue", "")
	s.ask(http.StatusAccepted, "POST", rulesOfShop, "blue-admin", "", groupNamed("cart"))
	s.ask(http.StatusAccepted, "DELETE", rulesOfShop, "operator", "blue", "")
	s.ask(http.StatusOK, "GET", "/loki/api/v1/query?query=vector(7)", "reader", "red", "")
	require.NoError(t, s.Stop())

	for _, line := range []string{
		`delete requests changed.* user=blue-admin tenant=blue method=POST request=` + id,
		`delete requests changed.* user=operator tenant=blue method=DELETE request=` + id,
		`rule group stored.* user=blue-admin tenant=blue namespace=shop group=cart`,
		`rule group removed.* user=operator tenant=blue namespace=shop group=cart`,
		`msg=query.* user=reader tenant=red query=.?vector\(7\)`,
	} {
		require.Regexp(t, line, s.Log())
	}
}
