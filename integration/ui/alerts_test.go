package ui

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
)

// startSlack returns the address of a stand-in for Slack's webhook. A GET lists the bodies that it has received.
func startSlack(t *testing.T) string {
	t.Helper()
	var mu sync.Mutex
	bodies := []json.RawMessage{}
	slack := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		if r.Method == http.MethodGet {
			assert.NoError(t, json.NewEncoder(w).Encode(bodies))
		} else if body, err := io.ReadAll(r.Body); err == nil {
			bodies = append(bodies, body)
			_, _ = io.WriteString(w, "ok")
		}
	}))
	t.Cleanup(slack.Close)
	return slack.URL
}

// TestUIAlerts follows an alert from the form to Slack and back, with the Alertmanager file of the manual.
func TestUIAlerts(t *testing.T) {
	t.Parallel()
	recipes, err := os.ReadFile(filepath.Join(harness.Root, "docs", "recipes.md"))
	require.NoError(t, err)
	file := regexp.MustCompile("(?s)## Get an alert in Slack\n.*?```yaml\n(.*?)```").FindSubmatch(recipes)
	require.NotNil(t, file)

	slack := startSlack(t)
	config := regexp.MustCompile(`api_url: \S+`).ReplaceAllString(string(file[1]), "api_url: "+slack)
	require.Contains(t, config, slack)
	// On a busy machine an evaluation may have no time to look up lines, so notifications are repeated.
	config = strings.Replace(config, "group_wait: 30s", "group_wait: 0s, group_interval: 1s, repeat_interval: 2s", 1)
	alertmanager := testservers.StartAlertmanagerWith(t, testservers.FreeAddress(t), config)

	p := harness.NewProcess(t, t.TempDir(), "-auth.enabled=true", "-ruler.evaluation-interval=1s",
		"-ruler.resend-delay=1s", "-ruler.alertmanager-url="+alertmanager.URL)
	p.Args = append(p.Args, "-ruler.external.url="+p.URL)
	p.Start()
	pageTests(t, "alerts.test.mjs", "UI_URL="+p.URL, "SLACK_URL="+slack, "ALERTMANAGER_URL="+alertmanager.URL)
}

// TestUIAlertList tests the list of alerts, with an Alertmanager that fails until the test mends it.
func TestUIAlertList(t *testing.T) {
	t.Parallel()
	var mended atomic.Bool
	alertmanager := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/mend" {
			mended.Store(true)
		}
		if !mended.Load() {
			http.Error(w, "bad credentials: "+r.Header.Get("Authorization"), http.StatusUnauthorized)
		}
	}))
	t.Cleanup(alertmanager.Close)

	p := harness.NewProcess(t, t.TempDir(), "-ruler.evaluation-interval=1s", "-ruler.resend-delay=1s",
		"-ruler.alertmanager-url="+strings.Replace(alertmanager.URL, "//", "//ann:hunter2@", 1))
	p.Start()
	pageTests(t, "alertlist.test.mjs", "UI_URL="+p.URL, "MEND_URL="+alertmanager.URL+"/mend")
}

// TestUIPipes does everyday tasks by clicks, up to alerts that a real Alertmanager receives.
func TestUIPipes(t *testing.T) {
	t.Parallel()
	alertmanager := testservers.StartAlertmanager(t)
	p := harness.NewProcess(t, t.TempDir(), "-ruler.evaluation-interval=2s", "-ruler.resend-delay=1s",
		"-ruler.alertmanager-url="+alertmanager.URL)
	p.Args = append(p.Args, "-ruler.external.url="+p.URL)
	p.Start()
	pageTests(t, "pipes.test.mjs", "UI_URL="+p.URL, "ALERTMANAGER_URL="+alertmanager.URL)
}
