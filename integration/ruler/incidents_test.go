package ruler

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
	"logstore/pkg/push/wire"
)

// TestEachIncidentNotifiesAndResolves reads what a receiver gets from three members, through nginx and Alertmanager,
// for a service that always has lines which the rule cannot parse.
func TestEachIncidentNotifiesAndResolves(t *testing.T) {
	t.Parallel()
	const token = "tk-51d0c2"
	var (
		mu     sync.Mutex
		bodies []string
	)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // A part of a body is no JSON, which fails the test.
		mu.Lock()
		defer mu.Unlock()
		bodies = append(bodies, string(body))
	}))
	t.Cleanup(receiver.Close)
	notifications := func() (states []string) {
		mu.Lock()
		defer mu.Unlock()
		for _, body := range bodies {
			var message struct{ Status string }
			require.NoError(t, json.Unmarshal([]byte(body), &message))
			require.NotContains(t, body, token)
			require.Contains(t, body, "lines that cannot be parsed were skipped")
			states = append(states, message.Status)
		}
		return states
	}
	am := testservers.StartAlertmanagerWith(t, testservers.FreeAddress(t), fmt.Sprintf(
		"route: {receiver: team, group_wait: 0s, group_interval: 1s}\n"+
			"receivers: [{name: team, webhook_configs: [{url: %q}]}]\n", receiver.URL))
	proxy := testservers.FreeAddress(t)
	testservers.StartNginx(t, proxy, fmt.Sprintf("server { listen %s; location / { proxy_pass %s; } }", proxy, am.URL))
	members := startRulers(t, 3, "http://"+proxy, testservers.StartPrometheus(t).RemoteWriteURL())

	// With this interval, only a long stall would let an alert expire.
	const group = `{name: g, interval: 4s, query_offset: 0s, rules: [
		{alert: Backlog, expr: 'last_over_time({app="web"} | json | unwrap queued [1h]) by (app) > 0'}]}`
	harness.Request(t, members[0], http.MethodPost, "/loki/api/v1/rules/ns", group, http.StatusAccepted)
	want := []string{"firing", "resolved", "firing", "resolved"}
	for i, queued := range []int{7, 0, 9, 0} {
		now := time.Now().UnixNano()
		entries := []wire.PushEntry{
			{Timestamp: now, Line: []byte(`{"queued":"-","token":"` + token + `"}`)},
			{Timestamp: now + 1, Line: []byte("warning: an option is deprecated")},
			{Timestamp: now + 2, Line: fmt.Appendf(nil, `{"queued":%d}`, queued)},
		}
		streams := []wire.PushStream{{Labels: `{app="web"}`, Entries: entries}}
		require.NoError(t, harness.PushAs(t, members[i%len(members)], harness.RulerTenant, streams))
		harness.Eventually(t, time.Minute, "the receiver has got "+strings.Join(want[:i+1], ", "), func() bool {
			return slices.Equal(notifications(), want[:i+1])
		})
	}
}
