package ui

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
	"logstore/pkg/tools/client"
)

// recordedCluster is an API server whose watches replay a recording, moved so that it has just ended. It returns the
// time of the last OOM kill of the workload cache.
func recordedCluster(t *testing.T) (url string, lastKill time.Time) {
	recorded, err := os.ReadFile(filepath.Join(harness.Root, "pkg/tools/kube/testdata/watches.jsonl"))
	require.NoError(t, err)
	lastKill = time.Now().UTC().Add(-2 * time.Minute).Truncate(time.Second)
	shift := lastKill.Sub(time.Date(2027, 1, 10, 3, 22, 17, 0, time.UTC))
	// The probe of the workload api is made to kill by a signal, and a healthy one to get a 503.
	ofAPI := regexp.MustCompile(`(?m)^.*"name":"api-.*$`)
	text := ofAPI.ReplaceAllStringFunc(string(recorded), func(line string) string {
		return strings.ReplaceAll(line, `"exitCode":0`, `"exitCode":143`)
	})
	text = strings.ReplaceAll(text, "Startup probe failed: ", "Startup probe failed: with statuscode: 503, ")
	text = regexp.MustCompile(`2027-01-10T[\d:]{8}`).ReplaceAllStringFunc(text, func(stamp string) string {
		at, _ := time.Parse(time.RFC3339, stamp+"Z")
		return at.Add(shift).Format("2006-01-02T15:04:05")
	})

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !r.URL.Query().Has("watch") {
			fmt.Fprint(w, `{"metadata": {"resourceVersion": "1"}}`)
			return
		}
		for line := range strings.Lines(text) {
			if strings.Contains(line, `"object":{"kind":"Pod"`) == strings.HasSuffix(r.URL.Path, "/pods") {
				fmt.Fprint(w, line)
			}
		}
	}))
	t.Cleanup(server.Close)
	return server.URL, lastKill
}

// TestUIDeaths follows the deaths of a cluster to the command, the tool for agents and the page, also through a store
// that takes no metadata and no long windows.
func TestUIDeaths(t *testing.T) {
	t.Parallel()
	for _, allowsMetadata := range []bool{false, true} {
		flags := []string{"-validation.allow-structured-metadata=false", "-querier.max-query-range=1h"}
		if allowsMetadata {
			flags = nil
		}
		p := harness.NewProcess(t, t.TempDir(), flags...)
		p.Start()
		cluster, lastKill := recordedCluster(t)
		const container = `namespace="bad", pod="cache-f95fc9645-lphxb", container="app", node="node"`
		for labels, line := range map[string]string{
			`{service_name="cache", ` + container + `}`: "loading",
			`{service_name="game", namespace="bad"}`:    `level=error k8s_death=OOMKilled msg="only a text"`,
		} {
			entries := []wire.PushEntry{{Timestamp: lastKill.UnixNano() + 5e8, Line: []byte(line)}}
			stream := wire.PushStream{Labels: labels, Entries: entries}
			require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{stream}))
		}
		watcher := harness.NewBareProcess(t, t.TempDir(), "push", "-addr="+p.URL, "-kubernetes-events="+cluster)
		watcher.Launch()

		want := []string{
			"api 4 liveness probe", "billing 4 exit code 1", "cache 4 OOMKilled", "export 4 exit code 128",
			"import 2 exit code 3", "thumbs 1 Evicted",
		}
		died := func(text string) []string {
			rows := rowsOf(text, `(?m)^"?(\w+).* died (\d) times? \(last at [^)]*: (.*?)\)`)
			return slices.Sorted(slices.Values(rows))
		}
		harness.Eventually(t, time.Minute, "all deaths are marked", func() bool {
			return slices.Equal(want, died(outputInUTC(t, "services", "-addr="+p.URL)))
		})
		require.NoError(t, watcher.Stop(), watcher.Log())

		var healthy []struct{ Errors int }
		text := outputInUTC(t, "services", "-addr="+p.URL, "-json", `{namespace="good"}`)
		require.NoError(t, json.Unmarshal([]byte(text), &healthy), text)
		require.Equal(t, []struct{ Errors int }{{0}}, healthy)

		agent, err := client.New(client.Config{Address: p.URL})
		require.NoError(t, err)
		text, _, err = agent.CallTool(t.Context(), "overview", []byte(`{"start": "30m"}`))
		require.NoError(t, err)
		require.Equal(t, want, died(text), text)
		pageTests(t, "deaths.test.mjs", "UI_URL="+p.URL)
	}
}
