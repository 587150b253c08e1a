package upgrade

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/tools/client"
)

// The tests of this file hold behaviour of 0.5.0 that 0.6.0 lacks.

func TestReleasedRefusalOfFields(t *testing.T) {
	t.Parallel()
	o := newObserver(t)
	o.start("")
	o.push()

	for _, command := range []string{"labels", "series", "stats", "volume", "volume-range"} {
		for name, c := range map[string]struct {
			args []string
			code int
			note string
		}{
			"field":               {[]string{"status:200"}, 1, "cannot filter by status:200"},
			"negated field":       {[]string{"NOT(status:200)"}, 1, "cannot filter by"},
			"empty range":         {[]string{"-to=2h", "status:200"}, 1, "cannot filter by status:200"},
			"beside a label":      {[]string{"app:web", "status:200"}, 0, "cannot filter by status:200"},
			"label of other time": {[]string{"-to=2h", "app:web", "status:200"}, 0, "cannot filter by status:200"},
			"label without match": {[]string{"team:none"}, 0, "reads only the labels of streams"},
		} {
			t.Run(command+" "+name, func(t *testing.T) {
				args := append([]string{command, "-addr=" + o.url}, c.args...)
				cmd := exec.CommandContext(t.Context(), harness.Binary(t), args...)
				out, _ := cmd.CombinedOutput() // The exit code is checked instead.
				require.Equal(t, c.code, cmd.ProcessState.ExitCode(), "%s", out)
				require.Contains(t, string(out), c.note)
			})
		}
	}
}

// pushOrders pushes 1,000 lines of about 200 bytes for each of so many seconds.
func pushOrders(t *testing.T, p *harness.Process, start time.Time, length int) {
	var values [][]string
	for i := range 1000 * length {
		at := start.Add(time.Duration(i) * time.Millisecond)
		values = append(values, []string{fmt.Sprint(at.UnixNano()), fmt.Sprintf("order %0200d was paid", i)})
	}
	body, err := json.Marshal(values)
	require.NoError(t, err)
	harness.Send(t, p.URL+"/loki/api/v1/push", "application/json",
		`{"streams":[{"stream":{"app":"shop"},"values":`+string(body)+`}]}`)
}

const (
	oneTenant    = sceneConfig + "auth_enabled: false\n"
	shopPatterns = `/loki/api/v1/patterns?query={app="shop"}`
)

func TestReleasedPatternsUnderLimits(t *testing.T) {
	t.Parallel()
	limits := []string{"max_query_bytes_read: 1MB", "max_querier_bytes_read: 1MB", "max_chunks_per_query: 2"}
	for _, limit := range limits {
		t.Run(limit, func(t *testing.T) {
			o := newObserver(t)
			p := o.start(oneTenant + "logstore: {mcp: {max_bytes_read: 0}}\nlimits_config: {" + limit + "}")
			for i := range 4 {
				pushOrders(t, p, o.begin.Add(time.Duration(i)*time.Minute), 3)
				harness.PostFlush(p.URL)
				harness.WaitFlushed(t, p, time.Minute)
			}

			const want = "(?s)was paid.*because of a query limit, only a sample"
			require.Regexp(t, want, harness.Request(t, p, http.MethodGet, shopPatterns, "", http.StatusOK))
			const changed = `/logstore/api/v1/changed?query={app="shop"}`
			require.Regexp(t, want, harness.Request(t, p, http.MethodGet, changed+"&patterns=true", "", http.StatusOK))
			harness.Request(t, p, http.MethodGet, changed, "", http.StatusBadRequest) // Gaps would pass for outages.

			agent, err := client.New(client.Config{Address: p.URL})
			require.NoError(t, err)
			text, _, err := agent.CallTool(t.Context(), "patterns", []byte("{}"))
			require.NoError(t, err)
			require.Contains(t, text, "was paid")
		})
	}
}

// The patterns that releases up to 0.5.0 saved quote lines, and no delete request would erase them.
func TestReleasedSavedPatternsAreRemoved(t *testing.T) {
	t.Parallel()
	s := newStore(t, &releaseD2aed71c)
	file := filepath.Join(s.dir, "patterns.gz")
	require.FileExists(t, file)
	s.start()
	require.NoFileExists(t, file)
}
