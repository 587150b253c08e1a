package faults

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestFailpoints kills the process at each failpoint between a push and the bucket. It checks that every acknowledged
// line is found once afterwards, and that the index matches the chunks in the bucket.
func TestFailpoints(t *testing.T) {
	t.Parallel()
	walked := 0
	for _, point := range failpoints(t) {
		if forCompactor(point) {
			continue // TestCompactionFailpoints covers these.
		}
		if isCoveredElsewhere(point) {
			continue
		}
		walked++
		stores := indexStores
		if !strings.HasPrefix(point, "shipper/") {
			stores = stores[:1]
		}
		onStores(t, point, stores, func(t *testing.T, store string) {
			diePushing(t, point, harness.Expand(smallChunks, "store: boltdb-shipper", "store: "+store))
		})
	}
	require.GreaterOrEqual(t, walked, 9)
}

// diePushing is TestFailpoints for one failpoint and configuration.
func diePushing(t *testing.T, point, text string) {
	t.Helper()
	dir := t.TempDir()
	config := "-config.file=" + harness.WriteConfig(t, dir, text)
	p := harness.NewProcess(t, dir, config)
	p.Env = []string{"LOGSTORE_FAILPOINTS=" + point + "=2*kill"}
	p.Start()
	w := harness.NewWorkload(2)
	untilKilled(t, p, w)
	p.Env = nil
	p.Start()
	w.Check(t, p.URL)
	harness.PushFor(w, p.URL, 100*time.Millisecond)
	harness.WaitFlushed(t, p, time.Minute)
	w.Check(t, p.URL)
	require.NoError(t, p.Stop(), p.Log())
	out, err := exec.Command(harness.Binary(t), "check", config, "-grace=0").CombinedOutput()
	require.NoError(t, err, string(out))
	require.Contains(t, string(out), "no problem found")
	t.Logf("%d lines; %s", len(w.Acked), strings.ReplaceAll(strings.TrimSpace(string(out)), "\n", "; "))
}

// indexStores are the supported index types. Tests that write to a bucket run with each.
var indexStores = []string{"boltdb-shipper", "tsdb"}

// onStores runs a test with each of the index types, in parallel.
func onStores(t *testing.T, name string, stores []string, test func(t *testing.T, store string)) {
	t.Helper()
	for _, store := range stores {
		t.Run(name+"/"+store, func(t *testing.T) {
			t.Parallel()
			test(t, store)
		})
	}
}

// stateCopied is passed only by a store with several object stores. TestCrashWhileStateIsCopied covers it.
const stateCopied = "home/carried"

// isCoveredElsewhere reports whether pushes do not pass a point. Package loki kills a store that replays the log of Loki.
func isCoveredElsewhere(point string) bool { return point == stateCopied || point == "app/loki-chunk" }

func forCompactor(point string) bool {
	group, _, _ := strings.Cut(point, "/")
	return group == "compactor" || group == "deletes"
}

// compacting is a configuration that reduces the intervals of compaction, retention and deletion from hours to seconds.
const compacting = `
auth_enabled: false
common: {path_prefix: {{DIR}}}
storage_config: {boltdb_shipper: {resync_interval: 500ms}, tsdb_shipper: {resync_interval: 500ms}}
schema_config: {configs: [{from: 2020-01-01, store: {{STORE}}, object_store: filesystem, schema: v13, index: {prefix: index_, period: 24h}}]}
ingester: {chunk_retain_period: 0s}
compactor: {compaction_interval: 500ms, retention_enabled: true, delete_request_store: filesystem, delete_request_cancel_period: 500ms, retention_delete_delay: 1s, apply_retention_interval: 500ms}
limits_config: {reject_old_samples: false, retention_period: 30d}
logstore: {shorten_retention_after: 0s}
`

// TestCompactionFailpoints kills the process at each failpoint of compaction, of retention and of delete requests. It
// checks that afterwards exactly the lines are found that were not to be deleted, and that the index matches the
// chunks.
func TestCompactionFailpoints(t *testing.T) {
	t.Parallel()
	walked := 0
	for _, point := range failpoints(t) {
		if !forCompactor(point) {
			continue
		}
		walked++
		onStores(t, point, indexStores, func(t *testing.T, store string) {
			dieCompacting(t, point, harness.Expand(compacting, "{{STORE}}", store))
		})
	}
	require.GreaterOrEqual(t, walked, 12)
}

// dieCompacting is TestCompactionFailpoints for one failpoint and configuration.
func dieCompacting(t *testing.T, point, text string) {
	t.Helper()
	dir := t.TempDir()
	config := "-config.file=" + harness.WriteConfig(t, dir, text)
	p := harness.NewProcess(t, dir, config)
	p.Start()
	now := time.Now()
	for round := range 2 { // two files, and two chunks of each stream
		pushAges(t, p, round, now)
		require.NoError(t, p.Stop(), p.Log()) // flushes and uploads
		if round == 0 {
			p.Start()
		}
	}
	p.Env = []string{"LOGSTORE_FAILPOINTS=" + point + "=kill"}
	p.Launch()
	// The compactor may pass the point before the test has seen the process ready.
	diedEarly := false
	harness.Eventually(t, time.Minute, "the process is ready or has ended", func() bool {
		status, _, _ := p.Get("/ready")
		diedEarly = killed(p, time.Millisecond)
		return status == http.StatusOK || !p.Running()
	})
	deleteErrors(p, now)
	p.Env = nil
	require.True(t, diedEarly || killed(p, 90*time.Second), "the point was not passed\n%s", p.Log())
	p.Start()
	deleteErrors(p, now) // the first request may have been lost
	want := map[string]string{"young": "20", "young error": "", "young info": "20", "old": ""}
	var got map[string]string
	for end := time.Now().Add(90 * time.Second); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
		_, requests, err := p.Get("/loki/api/v1/delete")
		require.NoError(t, err)
		got = map[string]string{
			"young": counted(t, p, `{app="young"}`), "young error": counted(t, p, `{app="young"} |= "error"`),
			"young info": counted(t, p, `{app="young"} |= "info"`), "old": counted(t, p, `{app="old"}`),
		}
		// Lines that match the delete request are hidden immediately, and no others.
		require.Equal(t, "20", got["young info"])
		require.Empty(t, got["young error"])
		if !strings.Contains(requests, "received") && !strings.Contains(requests, "Complete") && got["old"] == "" {
			break
		}
	}
	require.Equal(t, want, got, p.Log())
	var out []byte
	require.Eventually(t, func() bool { // until chunks with deletion marks are removed
		var err error
		out, err = exec.Command(harness.Binary(t), "check", config, "-grace=0").CombinedOutput()
		return err == nil
	}, time.Minute, 500*time.Millisecond, "%s", &lastOutput{&out})
	require.Contains(t, string(out), "no problem found")
}

// lastOutput formats the last output when the test fails, not when it is passed to require.
type lastOutput struct{ text *[]byte }

// String implements fmt.Stringer.
func (o *lastOutput) String() string { return string(*o.text) }

// pushAges pushes a stream that a delete request affects in part, and one that retention removes.
func pushAges(t *testing.T, p *harness.Process, round int, now time.Time) {
	t.Helper()
	push := func(app string, at time.Time) {
		var values [][2]string
		for i := range 20 {
			level := []string{"info", "error"}[i%2]
			ns := at.Add(time.Duration(i)*time.Second - time.Duration(round)*time.Minute).UnixNano()
			values = append(values, [2]string{strconv.FormatInt(ns, 10), fmt.Sprintf("level=%s round=%d n=%d", level, round, i)})
		}
		body, err := json.Marshal(map[string]any{"streams": []any{map[string]any{"stream": map[string]string{"app": app}, "values": values}}})
		require.NoError(t, err)
		res, err := http.Post(p.URL+"/loki/api/v1/push", "application/json", bytes.NewReader(body))
		require.NoError(t, err)
		res.Body.Close()
		require.Equal(t, http.StatusNoContent, res.StatusCode)
	}
	push("young", now.Add(-time.Hour))
	push("old", now.Add(-40*24*time.Hour))
}

// deleteErrors sends a delete request for the errors. The process may be killed by it.
func deleteErrors(p *harness.Process, now time.Time) {
	q := url.Values{"query": {`{app="young"} |= "error"`}, "start": {strconv.FormatInt(now.Add(-24*time.Hour).Unix(), 10)}}
	if res, err := http.Post(p.URL+"/loki/api/v1/delete?"+q.Encode(), "", nil); err == nil {
		res.Body.Close()
	}
}

// killed reports whether a failpoint kills the process within a time.
func killed(p *harness.Process, wait time.Duration) bool {
	p.T.Helper()
	select {
	case <-p.Done:
		status, ok := p.Cmd.ProcessState.Sys().(syscall.WaitStatus)
		require.True(p.T, ok)
		p.Cmd = nil
		return status.Signal() == syscall.SIGKILL
	case <-time.After(wait):
		return false
	}
}

// counted returns the number of lines that a selector matches within 60 days, "" for none.
func counted(t *testing.T, p *harness.Process, selector string) string {
	t.Helper()
	status, body, err := harness.QueryAs(t.Context(), p, "", "query", url.Values{"query": {"sum(count_over_time(" + selector + "[60d]))"}})
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, status, body)
	var answer struct {
		Data struct {
			Result []struct{ Value [2]any }
		}
	}
	require.NoError(t, json.Unmarshal([]byte(body), &answer))
	if len(answer.Data.Result) == 0 {
		return ""
	}
	text, ok := answer.Data.Result[0].Value[1].(string)
	require.True(t, ok)
	return text
}

// failpoints returns the names of all failpoints in the binary.
func failpoints(t *testing.T) []string {
	t.Helper()
	out, err := exec.Command(harness.Binary(t), "failpoints", "-json").Output()
	require.NoError(t, err)
	var points []struct{ Name, Doc string }
	require.NoError(t, json.Unmarshal(out, &points))
	var names []string
	for _, p := range points {
		require.NotEmpty(t, p.Doc)
		names = append(names, p.Name)
	}
	return names
}

// untilKilled pushes and flushes, and then stops the process, until a failpoint has killed it.
func untilKilled(t *testing.T, p *harness.Process, w *harness.Workload) {
	t.Helper()
	for range 3 {
		for range 8 {
			harness.PushFor(w, p.URL, 150*time.Millisecond)
			harness.PostFlush(p.URL)
			if killed(p, 300*time.Millisecond) {
				return
			}
			require.True(t, p.Running(), "it ended by itself\n%s", p.Log())
		}
		require.NoError(t, p.Cmd.Process.Signal(syscall.SIGTERM))
		if killed(p, time.Minute) {
			return
		}
		require.False(t, p.Running(), "it does not end\n%s", p.Log())
		p.Start() // On a slow machine the bucket seems unresponsive, and the process stops without an upload.
	}
	t.Fatalf("the point was not passed\n%s", p.Log())
}
