package cluster

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// Two members keep all state on their own disks. Neither says that something is gone while the other one has it.
func TestRemovalsOnSeparateDisks(t *testing.T) {
	t.Parallel()
	const flags = "-compactor.retention-enabled -compactor.delete-request-store=filesystem -local.chunk-directory="
	members := startTargets(t, flags+t.TempDir(), flags+t.TempDir())
	holder, other := members[0], members[1]
	for _, p := range members {
		harness.Eventually(t, time.Minute, "the members know each other", func() bool {
			return strings.Contains(p.Log(), "state not shared between members")
		})
	}
	remove := func(path string, accepted int) {
		t.Helper()
		require.Contains(t, harness.Request(t, other, http.MethodDelete, path, "", http.StatusConflict), "loki-1")
		harness.Request(t, holder, http.MethodDelete, path, "", accepted)
	}
	const deletes, rules, saved = "/loki/api/v1/delete", "/loki/api/v1/rules/n", "/logstore/api/v1/saved_queries"
	const group, query = "{name: g, rules: [{alert: A, expr: vector(1)}]}", `{"name":"q","query":"1"}`

	harness.Request(t, holder, http.MethodPost, deletes+`?query={a="b"}&start=1700000000`, "", http.StatusNoContent)
	list := harness.Request(t, holder, http.MethodGet, deletes, "", http.StatusOK)
	request := deletes + "?request_id=" + regexp.MustCompile(`"request_id":"(\w+)"`).FindStringSubmatch(list)[1]
	remove(request, http.StatusNoContent)
	harness.Request(t, other, http.MethodDelete, deletes+"?request_id=none", "", http.StatusNotFound)

	for _, writers := range [][]*harness.Process{{holder}, {holder, other}} {
		for _, path := range []string{rules, rules + "/g"} {
			for _, p := range writers {
				harness.Request(t, p, http.MethodPost, rules, group, http.StatusAccepted)
				harness.Request(t, p, http.MethodPut, saved, query, http.StatusNoContent)
			}
			harness.Request(t, other, http.MethodDelete, rules+"one", "", http.StatusNotFound)
			remove(path, http.StatusAccepted)
			remove(saved+"?name=q", http.StatusNoContent)
		}
	}

	other.Kill()
	harness.Request(t, holder, http.MethodPost, rules, group, http.StatusAccepted)
	harness.Request(t, holder, http.MethodDelete, rules, "", http.StatusAccepted)
	for _, absent := range []string{rules, rules + "/g", saved + "?name=q"} {
		require.Contains(t, harness.Request(t, holder, http.MethodDelete, absent, "", http.StatusConflict), "loki-2")
	}
}
