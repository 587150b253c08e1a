package loki

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// deleteOldLines asks to delete the lines of a query in the archive of Loki's logs, and returns whether that is done.
func deleteOldLines(t *testing.T, p *harness.Process, query string) (isProcessed func() bool) {
	request := url.Values{
		"query": {query},
		"start": {fmt.Sprint(walWritten.Add(-time.Hour).Unix())},
		"end":   {fmt.Sprint(walWritten.Add(time.Hour).Unix())},
	}
	require.Equal(t, http.StatusNoContent, harness.Post(t, p, "/loki/api/v1/delete?"+request.Encode()))
	return func() bool {
		_, list, _ := p.Get("/loki/api/v1/delete")
		return strings.Contains(list, "processed")
	}
}

var quickDeletes = []string{
	"-compactor.retention-enabled=true", "-compactor.delete-request-cancel-period=1ms",
	"-compactor.compaction-interval=1s",
}

func TestFailingReplayKeepsNoNewLineOut(t *testing.T) {
	t.Parallel()
	dir := unpackWAL(t, "stop-after-checkpoint")
	obstacle := harness.WriteFile(t, dir, "chunks/fake", "a file in place of the tenant's directory")
	config := harness.WriteConfig(t, dir, besideLokisWAL, "{{STORE}}", tsdbV13)
	p := harness.NewProcess(t, dir, append(quickDeletes, "-config.file="+config)...)
	p.Launch()
	harness.Eventually(t, time.Minute, "/ready names the cause", func() bool {
		_, body, _ := p.Get("/ready")
		return strings.Contains(body, "of Loki is not yet replayed: cannot write chunk")
	})
	p.WaitReady(2 * time.Minute)
	lines, warned := linesOfWAL(t, p)
	require.Empty(t, lines)
	require.True(t, warned)

	// A backup calls its snapshot complete if this flush succeeds.
	refusal := harness.Request(t, p, http.MethodPost, "/flush?wait=true", "", http.StatusServiceUnavailable)
	require.Contains(t, refusal, "of Loki is not yet replayed")

	// A request that finished now would miss the lines of a replay that has already begun.
	isProcessed := deleteOldLines(t, p, `{app="a0"}`)
	harness.Eventually(t, time.Minute, "the request waits for the replay", func() bool {
		return strings.Contains(p.Log(), "before processing delete requests")
	})
	require.False(t, isProcessed())

	require.NoError(t, os.Remove(obstacle))
	harness.Eventually(t, 5*time.Minute, "the request is processed", isProcessed)
	lines, warned = linesOfWAL(t, p)
	require.Len(t, lines, 3)
	require.False(t, warned)
}

func TestIndexFileThatLokiHasNotUploaded(t *testing.T) {
	t.Parallel()
	const indexing = "indexing chunks whose index Loki has not uploaded"
	for name, want := range map[string]struct {
		lines            int
		indexes, warning bool
	}{
		"uploaded":          {lines: 6},
		"only local":        {lines: 6, indexes: true},
		"a chunk is gone":   {lines: 3, indexes: true},
		"lines are deleted": {lines: 4, indexes: true},
		"damaged":           {warning: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := unpackWAL(t, "flush-on-shutdown")
			const table, active = "chunks/index/index_20816", "tsdb-shipper-active/multitenant/index_20816"
			sh := func(script string) {
				cmd := exec.Command("sh", "-ec", script)
				cmd.Dir = dir
				out, err := cmd.CombinedOutput()
				require.NoError(t, err, "%s", out)
			}
			config := harness.WriteConfig(t, dir, besideLokisWAL, "{{STORE}}", tsdbV13)
			p := harness.NewProcess(t, dir, append(quickDeletes, "-config.file="+config)...)
			sh("rm -r wal; gzip -dc " + table + "/*.gz > 1798561152-vm.tsdb")
			if name != "uploaded" {
				require.NoError(t, os.RemoveAll(filepath.Join(dir, table)))
			}
			switch name {
			case "a chunk is gone":
				sh("rm -r chunks/fake/f0*")
			case "lines are deleted":
				sh("mv chunks/fake aside")
				p.Start()
				isProcessed := deleteOldLines(t, p, `{app="a0"} != "line 1"`)
				harness.Eventually(t, time.Minute, "the request is processed", isProcessed)
				require.NoError(t, p.Stop())
				sh("mv aside chunks/fake")
			case "damaged":
				sh("echo x > 1798561152-vm.tsdb")
			}
			sh("mkdir -p " + active + "; mv *.tsdb " + active)

			isReported := strings.Contains(harness.Output(t, "config", "check", config), "index files written by Loki")
			require.Equal(t, want.indexes || want.warning, isReported)
			for run := range 2 {
				p.Start()
				lines, warned := linesOfWAL(t, p)
				require.Len(t, lines, want.lines)
				require.Equal(t, want.warning, warned)
				require.NoError(t, p.Stop())
				require.Equal(t, want.indexes && run == 0, strings.Contains(p.Log(), indexing), p.Log())
			}
		})
	}
}
