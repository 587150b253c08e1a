package api

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// TestDeletesOfMembers sends a delete request to one member, and checks that its lines are hidden on all members
// immediately. When it is processed, and the same lines are pushed again, all members return them, before and after a
// flush.
func TestDeletesOfMembers(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 3, append(harness.QuickCompaction, "-compactor.retention-enabled=true", "-compactor.delete-request-cancel-period=15s")...)
	at := time.Now().Add(-30 * time.Minute).Truncate(time.Second)
	push := func(p *harness.Process, lines ...string) {
		t.Helper()
		var entries []wire.PushEntry
		for i, line := range lines {
			entries = append(entries, wire.PushEntry{Timestamp: at.UnixNano() + int64(i), Line: []byte(line)})
		}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{{Labels: `{app="shop"}`, Entries: entries}}))
	}
	see := func(want ...string) {
		t.Helper()
		for i, p := range c.Members {
			var got []string
			for _, s := range storedLines(t, p, "fake", `{app="shop"}`) {
				for _, v := range s.Values {
					got = append(got, v[1])
				}
			}
			require.ElementsMatch(t, want, got, "member %d", i)
		}
	}
	push(c.Members[0], "card 1", "card 2", "plain")
	see("card 1", "card 2", "plain")
	resp, err := http.Post(c.Members[1].URL+"/loki/api/v1/delete?"+url.Values{
		"query": {`{app="shop"} |= "card"`}, "start": {fmt.Sprint(at.Unix() - 60)}, "end": {fmt.Sprint(at.Unix() + 60)},
	}.Encode(), "", nil)
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	require.Equal(t, http.StatusNoContent, resp.StatusCode)
	see("plain")
	list := func() string {
		_, body, err := c.Members[2].Get("/loki/api/v1/delete")
		require.NoError(t, err)
		return body
	}
	require.Contains(t, list(), `"hidden_lines":2`, "the request is not processed yet")
	require.Eventually(t, func() bool { return strings.Contains(list(), `"status":"processed"`) }, time.Minute, 100*time.Millisecond)
	require.NotContains(t, list(), "hidden_lines")
	see("plain")
	push(c.Members[2], "card 1", "card 2", "plain")
	see("card 1", "card 2", "plain")
	for _, p := range c.Members {
		resp, err := http.Post(p.URL+"/flush", "", nil)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
	}
	time.Sleep(time.Second)
	see("card 1", "card 2", "plain")
}
