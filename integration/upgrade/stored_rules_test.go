package upgrade

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// storedRules watches the rules of a cluster whose members are replaced. No alert may begin, end or begin anew.
type storedRules struct {
	t       *testing.T
	cluster *harness.Cluster
	count   int
	// before has the state of each rule, by its name.
	before map[string]string
}

// newStoredRules gives a cluster, which must not have started, an Alertmanager that fails the test if an alert ends.
func newStoredRules(t *testing.T, c *harness.Cluster) *storedRules {
	alertmanager := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var alerts []struct {
			Labels map[string]string
			EndsAt time.Time
		}
		if json.NewDecoder(r.Body).Decode(&alerts) != nil {
			return // A member was killed while it sent them.
		}
		for _, alert := range alerts {
			assert.True(t, alert.EndsAt.After(time.Now()), "the alert %v has ended", alert.Labels)
		}
	}))
	t.Cleanup(alertmanager.Close)
	c.Args = append(c.Args,
		"-ruler.alertmanager-url="+alertmanager.URL, "-ruler.evaluation-interval=3s", "-ruler.poll-interval=3s")
	return &storedRules{t: t, cluster: c}
}

// copyFrom stores the rules of a page and their lines in the cluster, and notes the states of these rules. It moves the
// lines in time, so that the hour of the page ends now. The first line leaves the rules' windows after 15 minutes.
func (r *storedRules) copyFrom(p page) {
	t, member := r.t, r.cluster.Members[0]
	source, rules := p.start(t)
	defer source.Kill()

	const days = 6
	_, body := source.get(caller{}, "/loki/api/v1/query_range", "query", `{service_name=~".+"}`, "limit", "5000",
		"direction", "forward", "start", seconds(p.time-days*day), "end", seconds(p.time))
	shift := strconv.FormatInt(time.Now().Unix()-p.time, 10)
	// jq has no integers as large as nanoseconds, and all these lines have whole seconds.
	moved := `{streams: .data.result | map(.values[][0] |= (.[:-9] | tonumber + ` + shift + ` | tostring) + .[-9:])}`
	harness.Send(t, member.URL+"/loki/api/v1/push", "application/json", source.jq(moved, body))

	// The page gives each rule a group of the same name.
	for _, rule := range rules {
		_, group := source.get(caller{}, "/loki/api/v1/rules/alerts/"+rule.Name)
		harness.Request(t, member, http.MethodPost, "/loki/api/v1/rules/alerts", group, http.StatusAccepted)
	}
	r.count = len(rules)
	r.before = r.statesAfter(time.Now(), member)
	for _, name := range slices.Sorted(maps.Keys(r.before)) {
		t.Logf("the rule %s: %s", name, r.before[name])
		require.True(t, strings.HasPrefix(r.before[name], "ok "), name)
	}
	all := fmt.Sprint(r.before)
	require.True(t, strings.Contains(all, "ok firing") && strings.Contains(all, "ok inactive"), all)
}

// requireUnchanged waits for the next evaluation of each rule, and asks each member for the states.
func (r *storedRules) requireUnchanged(when string) {
	now := time.Now()
	for i, member := range r.cluster.Members {
		require.Equal(r.t, r.before, r.statesAfter(now, member), "%s, asked loki-%d", when, i+1)
	}
	r.t.Logf("%s: all %d rules have kept their states", when, r.count)
}

// statesAfter returns each rule's health, state and alerts, once all rules have been evaluated after some time.
func (r *storedRules) statesAfter(after time.Time, member *harness.Process) (states map[string]string) {
	harness.Eventually(r.t, time.Minute, "all rules are evaluated", func() bool {
		var answer struct {
			Data struct {
				Groups []struct{ Rules []evaluatedRule }
			}
		}
		body := harness.Request(r.t, member, http.MethodGet, "/prometheus/api/v1/rules", "", http.StatusOK)
		require.NoError(r.t, json.Unmarshal([]byte(body), &answer))
		states = map[string]string{}
		for _, group := range answer.Data.Groups {
			for _, rule := range group.Rules {
				if rule.LastEvaluation.After(after) {
					states[rule.Name] = rule.summary()
				}
			}
		}
		return len(states) == r.count
	})
	return states
}

// evaluatedRule is a rule in the Prometheus API.
type evaluatedRule struct {
	Name           string
	Health         string
	State          string
	LastEvaluation time.Time
	Alerts         []struct {
		Labels   map[string]string
		ActiveAt time.Time
	}
}

func (r evaluatedRule) summary() string {
	var alerts []string
	for _, alert := range r.Alerts {
		alerts = append(alerts, fmt.Sprint(alert.Labels, " since ", alert.ActiveAt.UTC().Format(time.TimeOnly)))
	}
	slices.Sort(alerts)
	return fmt.Sprintf("%s %s %v", r.Health, r.State, alerts)
}
