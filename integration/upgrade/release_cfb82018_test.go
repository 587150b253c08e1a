package upgrade

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// releaseCfb82018 left data and a backup with the days, tenants and history of releaseE86cb79f, so it gets those
// questions, too. The tenant "requests" is new: it has requests of Squid and ASP.NET Core whose sizes look like
// statuses. The directories stopped, repairs and page are as in release6fdaa5e2, and hinted and handed as in
// release545bb4e0. The directory unicode has two stores of its own (rare_characters_test.go).
//
// The directory alerting is a store that was stopped while alerts fired. It has the groups of release419f6c4b, but no
// stuck alert, and these things differ:
//
//   - The quiet rule of "namesakes" was removed after the stop. So the saved positions are out of date, and only the
//     saved expressions tell the other two rules apart.
//   - The rule of the group "unicode" has U+1FAE9 in a label and in its expression. The state has both in quotes, with
//     that character escaped, because Unicode 15 lacks it.
var releaseCfb82018 = release{
	commit:     "cfb82018",
	start:      1798070400,
	end:        1798588800,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	harmless:   release545bb4e0.harmless,
	questions:  questions545bb4e0,
	state:      stateCfb82018,
	last:       last545bb4e0,
	restored:   restored9722fda6,
}

func stateCfb82018(s *store) {
	for _, status := range []string{"2xx", "404", "5xx"} {
		s.ask("statuses beside outlines of version 4, "+status, caller{operator, "requests"},
			`.data.result | map([.metric, .value[1]]) | sort`,
			"/loki/api/v1/query", "time", seconds(s.release.end),
			"query", `sum by (app) (count_over_time({app=~".+"} | __search__=~"? status:`+status+`" [9d]))`)
	}
	state545bb4e0(s)
}

// TestReleasedAlertsWithExpressions continues the alerts of 0.15.0, also after a restart. No alert may end or begin
// anew.
func TestReleasedAlertsWithExpressions(t *testing.T) {
	t.Parallel()
	// sent has the names of the alerts that Alertmanager has received.
	var sent sync.Map
	alertmanager := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var alerts []struct {
			Labels   map[string]string
			StartsAt time.Time
			EndsAt   time.Time
		}
		if json.NewDecoder(r.Body).Decode(&alerts) != nil {
			return // The store has stopped while it sent them.
		}
		for _, alert := range alerts {
			since := alert.StartsAt.UTC().Format(time.RFC3339)
			name := fmt.Sprintf("%s %s since %s", alert.Labels["alertname"], alert.Labels["app"], since)
			assert.True(t, alert.EndsAt.After(time.Now()), "the alert %s has ended", name)
			sent.Store(name, true)
		}
	}))
	t.Cleanup(alertmanager.Close)

	// These are the times at which the release activated the alerts.
	want := []string{
		"Errors db since 2027-01-08T12:54:21Z",
		"Errors shop since 2027-01-08T12:54:21Z",
		"Share latin-1 since 2027-01-08T12:54:20Z",
		"Share utf-8 since 2027-01-08T12:54:20Z",
		"Slow api since 2027-01-08T12:54:20Z",
		"Tired chat since 2027-01-08T12:54:21Z",
	}
	s := newStore(t, &releaseCfb82018)
	for _, when := range []string{"after the upgrade", "after a restart"} {
		s.prepare(filepath.Join(s.dir, "alerting"), "ALERTMANAGER="+alertmanager.URL)
		// This member has saved the state. Any other would remove it once it is a day old.
		s.Args = append(s.Args, "-ingester.lifecycler.ID=one")
		s.Start()
		require.Equal(t, want, s.nextAlerts(5), when)
		for _, name := range want {
			harness.Eventually(t, time.Minute, "Alertmanager has "+name, func() bool {
				_, ok := sent.Load(name)
				return ok
			})
		}
		s.stop()
	}
}
