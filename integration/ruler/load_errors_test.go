package ruler

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestEachMemberWarnsOfInvalidRules breaks a rule file of one member, and asks both.
func TestEachMemberWarnsOfInvalidRules(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 2,
		"-ruler.storage.type=local", "-ruler.storage.local.directory=rules", "-ruler.poll-interval=200ms")
	awaitWarning := func(want bool) {
		for _, p := range c.Members {
			harness.Eventually(t, time.Minute, "the status says whether rules are invalid", func() bool {
				body := harness.Request(t, p, http.MethodGet, "/prometheus/api/v1/rules", "", http.StatusOK)
				return strings.Contains(body, "invalid rules are skipped: rules/shop.yaml") == want
			})
		}
	}
	file := filepath.Join(c.Members[0].Dir, "rules", "shop.yaml")
	require.NoError(t, os.WriteFile(file, []byte("groups: [{"), 0o600))
	awaitWarning(true)
	require.Contains(t, harness.Request(t, c.Members[1], http.MethodGet, "/loki/api/v1/rules", "", http.StatusNotFound),
		"invalid rules are skipped")
	require.NoError(t, os.Remove(file))
	awaitWarning(false)

	// Grafana learns from this answer that it cannot edit the rules.
	probe := harness.Request(t, c.Members[0], http.MethodGet, "/api/prom/rules/test/test", "", http.StatusBadRequest)
	require.Contains(t, probe, "GetRuleGroup unsupported in rule local store")
}
