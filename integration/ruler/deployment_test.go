package ruler

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// alertLog is an Alertmanager that records what it is told about each alert.
type alertLog struct {
	mu sync.Mutex
	// states has the states of each alert with their start times, without repetitions.
	states map[string][]string
	// last has the last state and the annotation version of each alert.
	last map[string]string
}

func (l *alertLog) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var alerts []struct {
		Labels, Annotations map[string]string
		StartsAt, EndsAt    time.Time
	}
	if err := json.NewDecoder(r.Body).Decode(&alerts); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, a := range alerts {
		name, state := a.Labels["alertname"], "resolved"
		if a.EndsAt.After(time.Now()) {
			state = "firing"
		}
		l.states[name] = slices.Compact(append(l.states[name], fmt.Sprint(state, " since ", a.StartsAt)))
		l.last[name] = state + " " + a.Annotations["version"]
	}
}

func (l *alertLog) count(last string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(slices.DeleteFunc(slices.Collect(maps.Values(l.last)), func(s string) bool { return s != last }))
}

// TestDeploymentsDisturbNoAlert changes all groups twice while their alerts fire.
func TestDeploymentsDisturbNoAlert(t *testing.T) {
	t.Parallel()
	const groups = 30
	log := &alertLog{states: map[string][]string{}, last: map[string]string{}}
	am := httptest.NewServer(log)
	t.Cleanup(am.Close)
	prom := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(prom.Close)
	members, dir := startRulers(t, 3, am.URL, prom.URL), t.TempDir()
	pushErrors(t, members[0])

	deploy := func(version int) string {
		text := "groups:\n"
		for i := range groups {
			// With this interval, only a long stall would let an alert expire.
			text += fmt.Sprintf(`- {name: g%d, interval: 4s, rules: [{alert: A%d, annotations: {version: "%d"}, expr: '
				sum(count_over_time({app="web"} [1m])) unless sum(count_over_time({app="web"} |= "recovered" [1h]))'}]}
`, i, i, version)
		}
		require.NoError(t, os.WriteFile(filepath.Join(dir, "shop.yaml"), []byte(text), 0o600))
		out, err := exec.CommandContext(t.Context(), harness.Binary(t), "rules", "sync", "-write",
			"-addr="+members[version].URL, "-org-id="+harness.RulerTenant, dir).CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	for version := range 3 {
		require.Equal(t, groups, strings.Count(deploy(version), "stored shop/"))
		harness.Eventually(t, time.Minute, "all alerts fire in the new version", func() bool {
			return log.count(fmt.Sprint("firing ", version)) == groups
		})
	}
	require.Equal(t, "0 groups to add, 0 to change, 0 to remove\n", deploy(2))
	pushRecovery(t, members[1])
	harness.Eventually(t, time.Minute, "all alerts are resolved", func() bool {
		return log.count("resolved 2") == groups
	})

	log.mu.Lock()
	defer log.mu.Unlock()
	for name, states := range log.states {
		assert.Equal(t, []string{states[0], strings.Replace(states[0], "firing", "resolved", 1)}, states, name)
	}
	for _, p := range members {
		assert.NotContains(t, p.Log(), "rules differ between members")
	}
}
