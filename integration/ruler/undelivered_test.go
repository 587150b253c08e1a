package ruler

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestEachMemberWarnsOfUndeliveredAlerts asks the member that evaluates a group, and the one that does not.
func TestEachMemberWarnsOfUndeliveredAlerts(t *testing.T) {
	t.Parallel()
	var mended atomic.Bool
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/api/v2/alerts" && !mended.Load() {
			http.Error(w, "bad token "+r.URL.Query().Get("token"), http.StatusUnauthorized)
		}
	}))
	t.Cleanup(receiver.Close)
	members := startRulers(t, 2, receiver.URL+"?token=hunter2", receiver.URL)
	const group = `{name: g, rules: [{alert: A, expr: vector(1)}]}`
	harness.Request(t, members[0], http.MethodPost, "/loki/api/v1/rules/ns", group, http.StatusAccepted)

	paths := []string{"/prometheus/api/v1/rules", "/prometheus/api/v1/alerts", "/loki/api/v1/rules"}
	awaitWarning := func(want bool) {
		for _, p := range members {
			for _, path := range paths {
				harness.Eventually(t, time.Minute, path+" says whether alerts are delivered", func() bool {
					body := harness.Request(t, p, http.MethodGet, path, "", http.StatusOK)
					require.NotContains(t, body, "hunter2")
					return strings.Contains(body, "not delivered to Alertmanager: status 401 Unauthorized") == want
				})
			}
		}
	}
	awaitWarning(true)
	mended.Store(true)
	awaitWarning(false)
}
