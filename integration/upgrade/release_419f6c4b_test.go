package upgrade

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// release419f6c4b left data and a backup with the days, tenants and history of release6fdaa5e2, so it gets those
// questions, too. It has the directories stopped and page, but no repairs: it writes those notes as release6fdaa5e2
// does. The directory alerting is a store that was stopped while the alerts of these groups fired:
//
//   - "namesakes" has three rules named Errors, for the apps "mail", "shop" and "db". The first is quiet. The state
//     tells them apart only by their positions.
//   - "encodings" has an alert for a line in UTF-8, and one for a line in Latin-1. The state has a replacement
//     character in the label of the second.
//   - "skipping" has a rule that skips an unparsable line. The state quotes that line's address and token. The alert
//     of the app "cart" is stuck: its condition no longer holds.
var release419f6c4b = release{
	commit:     "419f6c4b",
	start:      1798070400,
	end:        1798588800,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	harmless:   release545bb4e0.harmless,
	questions:  questions545bb4e0,
	state:      state545bb4e0,
	last:       last6fdaa5e2,
	restored:   restored9722fda6,
}

// TestReleasedAlerts continues the alerts of 0.14.0, through a restart and an edit. Only the stuck alert may end, no
// alert may begin anew, and no notification may quote the unparsable line.
func TestReleasedAlerts(t *testing.T) {
	t.Parallel()
	var (
		mu sync.Mutex
		// sent has the names of the alerts that Alertmanager has received, and whether each has ever ended.
		sent = map[string]bool{}
	)
	alertmanager := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var alerts []struct {
			Labels      map[string]string
			Annotations map[string]string
			EndsAt      time.Time
		}
		if json.NewDecoder(r.Body).Decode(&alerts) != nil {
			return // The store has stopped while it sent them.
		}
		mu.Lock()
		defer mu.Unlock()
		for _, alert := range alerts {
			assert.NotRegexp(t, "ann@example.com|tk-51d0c2", fmt.Sprint(alert.Annotations))
			name := alert.Labels["alertname"] + " " + alert.Labels["app"]
			sent[name] = sent[name] || alert.EndsAt.Before(time.Now())
		}
	}))
	t.Cleanup(alertmanager.Close)
	s := newStore(t, &release419f6c4b)
	start := func() {
		s.prepare(filepath.Join(s.dir, "alerting"), "ALERTMANAGER="+alertmanager.URL)
		// This member has saved the state. Any other would remove it, because it is more than a day old.
		s.Args = append(s.Args, "-ingester.lifecycler.ID=one")
		s.Start()
	}

	// These are the times at which the release activated the alerts.
	want := []string{
		"Errors db since 2027-01-04T10:54:39Z",
		"Errors shop since 2027-01-04T10:54:39Z",
		"Share latin-1 since 2027-01-04T10:54:39Z",
		"Share utf-8 since 2027-01-04T10:54:39Z",
		"Slow api since 2027-01-04T10:54:39Z",
	}
	start()
	require.Equal(t, want, s.nextAlerts(5), "after the upgrade")
	harness.Eventually(t, time.Minute, "all alerts are sent, also the stuck one", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(sent) == len(want)+1 && sent["Slow cart"]
	})

	s.stop()
	start()
	require.Equal(t, want, s.nextAlerts(5), "after a restart")

	// Without the quiet rule, the others have other positions.
	const rule = `{alert: Errors, expr: 'sum by (app) (count_over_time({app=%q} |= "error" [20000d])) > 0'}`
	group := fmt.Sprintf("{name: namesakes, rules: ["+rule+", "+rule+"]}", "shop", "db")
	harness.Request(t, s.Process, http.MethodPost, "/loki/api/v1/rules/alerts", group, http.StatusAccepted)
	require.Equal(t, want, s.nextAlerts(4), "after an edit")

	s.stop()
	mu.Lock()
	defer mu.Unlock()
	for name, hasEnded := range sent {
		assert.Equal(t, name == "Slow cart", hasEnded, "whether the alert %s has ended", name)
	}
}

// nextAlerts waits until the store has so many rules and has evaluated each again, and returns their alerts.
func (s *store) nextAlerts(rules int) (alerts []string) {
	s.t.Helper()
	now := time.Now()
	harness.Eventually(s.t, time.Minute, "all rules are evaluated", func() bool {
		var answer struct {
			Data struct {
				Groups []struct{ Rules []evaluatedRule }
			}
		}
		_, body := s.get(caller{}, "/prometheus/api/v1/rules")
		require.NoError(s.t, json.Unmarshal([]byte(body), &answer), body)
		var all []evaluatedRule
		for _, group := range answer.Data.Groups {
			all = append(all, group.Rules...)
		}
		alerts = nil
		for _, rule := range all {
			if !rule.LastEvaluation.After(now) {
				return false
			}
			for _, alert := range rule.Alerts {
				since := alert.ActiveAt.UTC().Format(time.RFC3339)
				alerts = append(alerts, fmt.Sprintf("%s %s since %s", rule.Name, alert.Labels["app"], since))
			}
		}
		return len(all) == rules
	})
	slices.Sort(alerts)
	return alerts
}
