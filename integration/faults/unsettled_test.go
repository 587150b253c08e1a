package faults

import (
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
)

// A period is taken back, and its bucket is lost. The first store has an old copy with a request that was cancelled.
func TestUnsettledStateWaitsForTheOperator(t *testing.T) {
	t.Parallel()
	const command = "logstore settle-state"
	s := newPeriodStores(t)
	before, after := layout{first: "filesystem"}, layout{first: "filesystem", next: "one"}
	p, _ := s.fill(before)
	s.run(p, after)
	s.remove(p, "a")
	require.NoError(t, p.Stop())
	s.proxy.Break(faultproxy.Rule{Fault: faultproxy.Status(http.StatusNotFound, "NoSuchBucket", "It is gone.")})

	before.compactor = "delete_request_cancel_period: 1ms"
	s.run(p, before)
	pushLine(t, p, harness.RulerTenant, "d", "d", s.at)
	lines, warnings := linesAround(t, p, harness.RulerTenant, s.at)
	require.Contains(t, lines, "d")
	require.Contains(t, strings.Join(warnings, "\n"), command)
	unsettled := func() bool {
		storage := harness.Request(t, p, http.MethodGet, "/logstore/api/v1/storage", "", http.StatusOK)
		return strings.Contains(storage, command)
	}
	require.True(t, unsettled())
	const saved = `{"name":"b","query":"1"}`
	refusal := harness.Request(t, p, http.MethodPut, "/logstore/api/v1/saved_queries", saved,
		http.StatusServiceUnavailable)
	require.Contains(t, refusal, command)
	harness.Eventually(t, time.Minute, "the log and the compactor name the doubt", func() bool {
		status := harness.Request(t, p, http.MethodGet, "/compactor/status", "", http.StatusOK)
		return strings.Contains(status, "delete requests cannot be processed") && strings.Contains(p.Log(), command)
	})
	require.Equal(t, []string{"received"}, s.found(p, "/loki/api/v1/delete", `"status":"(\w+)"`))

	settle := func(flags ...string) string {
		args := append([]string{"settle-state", "-config.file=config.yaml"}, flags...)
		cmd := exec.CommandContext(t.Context(), harness.Binary(t), args...)
		cmd.Dir = p.Dir
		out, _ := cmd.CombinedOutput() // The output says whether the command has failed.
		return string(out)
	}
	require.Contains(t, settle("-from=misspelt", "-write"), "-from must name a store")
	out := settle()
	require.Contains(t, out, "1 delete request to process")
	require.Contains(t, out, "nothing was changed")
	require.Contains(t, settle("-write"), "settled:")
	require.Contains(t, settle(), "no state is in doubt")
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		_, warnings := linesAround(t, p, harness.RulerTenant, s.at)
		require.Empty(t, warnings)
		require.Equal(t, []string{"processed"}, s.found(p, "/loki/api/v1/delete", `"status":"(\w+)"`))
	}, time.Minute, 100*time.Millisecond)
	// The member notices the end of the doubt for each kind of state separately.
	harness.Eventually(t, time.Minute, "no state is in doubt", func() bool { return !unsettled() })
	harness.Request(t, p, http.MethodPut, "/logstore/api/v1/saved_queries", saved, http.StatusNoContent)
}

func TestFlushWaitsForTheBucket(t *testing.T) {
	t.Parallel()
	s := newPeriodStores(t)
	p := s.newProcess()
	s.run(p, layout{first: "one"})
	s.pushLines(p)
	s.proxy.Break(faultproxy.Rule{Fault: faultproxy.Status(http.StatusForbidden, "AccessDenied", "No.")})
	harness.Request(t, p, http.MethodPost, "/flush?wait=soon", "", http.StatusBadRequest)
	failure := harness.Request(t, p, http.MethodPost, "/flush?wait=true", "", http.StatusServiceUnavailable)
	require.Contains(t, failure, "AccessDenied")

	s.proxy.Heal()
	s.proxy.Break(faultproxy.Rule{Fault: faultproxy.Latency(100 * time.Millisecond)})
	harness.Request(t, p, http.MethodPost, "/flush?wait=true", "", http.StatusNoContent)
	p.Kill()
	bucket := s.s3.Directory("one")
	require.Len(t, harness.FilesBelow(t, filepath.Join(bucket, harness.RulerTenant), ""), len(stateNames))
	require.NotEmpty(t, harness.FilesBelow(t, filepath.Join(bucket, "index"), "index_"))
}
