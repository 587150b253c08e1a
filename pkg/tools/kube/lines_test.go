package kube

import (
	"bytes"
	"encoding/json/v2"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/analysis/services"
)

// TestRecordedCluster reads the watches of a cluster of Kubernetes 1.34. The workloads of the namespace good are rolled
// out once, and each of the others fails in its own way.
func TestRecordedCluster(t *testing.T) {
	recorded, err := os.ReadFile("testdata/watches.jsonl")
	require.NoError(t, err)
	seen, deaths, failing := map[string]bool{}, map[string]int{}, map[string]bool{}
	for text := range bytes.Lines(recorded) {
		var change struct {
			Object object `json:"object"`
		}
		require.NoError(t, json.Unmarshal(text, &change))
		for _, line := range append(linesOfPod(&change.Object), linesOfEvent(&change.Object)...) {
			service, key := line.Labels["service_name"], fmt.Sprint(line)
			if death := line.Metadata[services.DeathName]; death != "" && !seen[key] {
				deaths[service+": "+death]++
			}
			if seen[key] = true; strings.HasPrefix(line.Text, "level=error ") {
				failing[line.Labels["namespace"]+"/"+service] = true
			}
			require.Equal(t, 999_999_999, line.Time.Nanosecond())
		}
	}
	require.Equal(t, map[string]int{
		"api: liveness probe":   4,
		"billing: exit code 1":  4,
		"cache: OOMKilled":      4,
		"export: exit code 128": 4,
		"import: exit code 3":   2,
		"thumbs: Evicted":       1,
	}, deaths)
	require.Equal(t, map[string]bool{
		"bad/api": true, "bad/billing": true, "bad/cache": true, "bad/export": true, "bad/import": true,
		"bad/search": true, "bad/thumbs": true, "full/portal": true,
	}, failing)
}

func TestWhichEndsAreDeaths(t *testing.T) {
	end := func(state string, code, second int, reason string) string {
		return fmt.Sprintf(`[{"name": "a", %q: {"terminated": {"exitCode": %d, "reason": %q,
			"finishedAt": "2027-01-10T03:21:%02dZ"}}}]`, state, code, reason, second)
	}
	const deleted, running = `"deletionTimestamp": "2027-01-10T03:22:00Z"`, `[{"name": "b"}]`
	for name, c := range map[string]struct {
		metadata, init, containers string
		deaths                     int
	}{
		"a stop of a deleted pod":       {deleted, "[]", end("state", 143, 9, "Error"), 0},
		"a crash before the deletion":   {deleted, "[]", end("lastState", 1, 9, "Error"), 1},
		"an OOM kill of a deleted pod":  {deleted, "[]", end("state", 137, 9, "OOMKilled"), 1},
		"an OOM kill of a child":        {"", "[]", end("state", 0, 9, "OOMKilled"), 1},
		"a sidecar after its Job":       {"", end("state", 137, 9, "Error"), end("state", 0, 9, "Completed"), 0},
		"a sidecar before its Job ends": {"", end("state", 1, 5, "Error"), end("state", 0, 9, "Completed"), 1},
		"a sidecar after a failed init container": {
			"", strings.Replace(end("state", 137, 9, "Error")+end("state", 3, 5, "Error"), "][", ",", 1), running, 1,
		},
		"an init container": {"", end("state", 1, 5, "Error"), running, 1},
	} {
		var pod object
		require.NoError(t, json.Unmarshal(fmt.Appendf(nil,
			`{"metadata": {%s}, "status": {"initContainerStatuses": %s, "containerStatuses": %s}}`,
			c.metadata, c.init, c.containers), &pod))
		require.Len(t, linesOfPod(&pod), c.deaths, name)
	}
}

func TestADeathQuotesNoOutput(t *testing.T) {
	var pod object
	require.NoError(t, json.Unmarshal([]byte(`{"status": {"containerStatuses": [{"name": "app", "state":
		{"terminated": {"exitCode": 1, "reason": "Error", "message": "root token: hunter2"}}}]}}`), &pod))
	require.Equal(t, `level=error msg="Container app ended with exit code 1 (Error)"`, linesOfPod(&pod)[0].Text)
}

func TestADrainIsNoEviction(t *testing.T) {
	require.Empty(t, linesOfEvent(&object{Type: "Normal", Reason: "Evicted", Message: "Evicted pod: Underutilized"}))
}

func FuzzLines(f *testing.F) {
	f.Add([]byte(`{"type": "Warning", "message": "a\n\"", "involvedObject": {"kind": "Job", "name": "a-1"}}`))
	f.Add([]byte(`{"status": {"containerStatuses": [{"state": {"terminated": {"exitCode": 1}}}]}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		var o object
		if json.Unmarshal(text, &o) == nil {
			for _, line := range append(linesOfPod(&o), linesOfEvent(&o)...) {
				require.NotContains(t, line.Text, "\n")
			}
		}
	})
}
