package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

const (
	senderConfig = `auth_enabled: false
common: {path_prefix: %[1]s}
compactor: {retention_enabled: true}
ruler:
  alertmanager_url: %[2]s
  remote_write:
    enabled: true
    clients: {one: {url: %[2]s/api/v1/write, queue_config: {batch_send_deadline: 50ms}}}
`
	senderRules = `groups:
- name: g
  interval: 1s
  rules: [{alert: Always, expr: vector(1)}, {record: one, expr: vector(1)}]
`
	loginPage = "<!DOCTYPE html><form>Sign in</form>"
)

// TestWritersNeedAnAcknowledgement puts a gateway before all that writes over HTTP. The gateway passes reads on.
func TestWritersNeedAnAcknowledgement(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name string
		// status and body answer each write. A redirect leads to the same route of the destination, or to location.
		status         int
		body, location string
		// problem is a part of the error, and empty if the write counts as delivered.
		problem string
	}{
		{name: "a login page", status: http.StatusFound, location: "/login", problem: "/login (302 Found)"},
		{name: "301 to the store", status: http.StatusMovedPermanently},
		{name: "308", status: http.StatusPermanentRedirect},
		{name: "HTML with 200", status: http.StatusOK, body: loginPage, problem: "a web page"},
		{name: "an empty 204", status: http.StatusNoContent},
	} {
		t.Run(c.name, func(t *testing.T) {
			var store atomic.Pointer[url.URL]
			var alerts, samples, attempts atomic.Int64
			toStore := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(store.Load()) }}
			received := map[string]*atomic.Int64{"/api/v2/alerts": &alerts, "/api/v1/write": &samples}
			destination := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if count := received[r.URL.Path]; count == nil {
					toStore.ServeHTTP(w, r)
				} else if body, _ := io.ReadAll(r.Body); r.Method == http.MethodPost && len(body) > 0 {
					count.Add(1)
				}
			}))
			defer destination.Close()
			gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case r.URL.Path == "/login":
					_, _ = io.WriteString(w, loginPage)
					return
				case r.Method == http.MethodGet:
					toStore.ServeHTTP(w, r)
					return
				case received[r.URL.Path] == nil:
					attempts.Add(1)
				}
				w.Header().Set("Content-Type", "text/html")
				w.Header().Set("Location", destination.URL+r.URL.RequestURI())
				if c.location != "" {
					w.Header().Set("Location", c.location)
				}
				w.WriteHeader(c.status)
				_, _ = io.WriteString(w, c.body)
			}))
			defer gateway.Close()

			dir := t.TempDir()
			settings := fmt.Sprintf(senderConfig, dir, gateway.URL)
			config := "-config.file=" + harness.WriteFile(t, dir, "config.yaml", settings)
			rules := harness.WriteFile(t, dir, "rules.yaml", senderRules)
			synced := harness.WriteFile(t, dir, "synced.yaml", senderRules)
			lines := harness.WriteFile(t, dir, "shop.log", "order paid\n")
			p := harness.NewProcess(t, dir, config)
			p.Start()
			address, err := url.Parse(p.URL)
			require.NoError(t, err)
			store.Store(address)

			direct, gated := newShell(t, "LOKI_ADDR="+p.URL), newShell(t, "LOKI_ADDR="+gateway.URL)
			direct.ok("rules", "set", "sending", rules)
			direct.ok("rules", "set", "outdated", rules)
			direct.pushAt(time.Now(), "first", "a backup needs a line")
			harness.PostFlush(p.URL)
			harness.WaitFlushed(t, p, time.Minute)
			request := strings.TrimSpace(direct.ok("delete", "create", "-since=1h", `{app="mistaken"}`))
			state := func() string {
				return direct.ok("rules", "list") + direct.ok("delete", "list") + direct.ok("labels", "app")
			}
			delivered, arrives := c.problem == "", c.problem == "" && c.status != http.StatusNoContent

			for _, command := range []struct {
				args []string
				// appears and vanishes are what the write adds to the state of the store, and removes from it.
				appears, vanishes string
			}{
				{args: []string{"push", "-label", "app=pushed", lines}, appears: "pushed"},
				{args: []string{"rules", "set", "added", rules}, appears: "added"},
				{args: []string{"rules", "sync", "-write", synced}, appears: "synced"},
				{args: []string{"rules", "delete", "outdated"}, vanishes: "outdated"},
				{args: []string{"delete", "create", "-since=1h", `{app="erased"}`}, appears: "erased"},
				{args: []string{"delete", "cancel", request}, vanishes: "mistaken"},
				{args: []string{"backup", config, "-addr=" + gateway.URL, filepath.Join(t.TempDir(), "backup")}},
			} {
				attempts.Store(0)
				r := gated.run(append(command.args, "-retries=1", "-min-backoff=1ms")...)
				require.Equal(t, delivered, r.code == 0, "%v: %s", command.args, r.stderr)
				if !delivered {
					require.Contains(t, r.stdout+r.stderr, c.problem, command.args)
					require.EqualValues(t, 2, attempts.Load(), "%v is retried", command.args)
				}
				if text := command.appears + command.vanishes; text != "" {
					require.Equal(t, arrives == (command.appears != ""), strings.Contains(state(), text), command.args)
				}
			}

			for _, sender := range []struct {
				success, failure string
				received         *atomic.Int64
			}{
				{"logstore_ruler_notifications_last_success_timestamp_seconds",
					"loki_prometheus_notifications_errors_total", &alerts},
				{"logstore_ruler_remote_write_last_success_timestamp_seconds",
					"loki_ruler_wal_prometheus_remote_storage_samples_retried_total", &samples},
			} {
				harness.Eventually(t, time.Minute, sender.success+" or "+sender.failure, func() bool {
					return p.Metric(sender.success)+p.Metric(sender.failure) > 0
				})
				require.Equal(t, delivered, p.Metric(sender.success) > 0, sender.success)
				require.Equal(t, arrives, sender.received.Load() > 0, sender.success)
			}
			p.Kill()
		})
	}
}
