package loki

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

const besideLokisWAL = `
auth_enabled: false
common:
  path_prefix: {{DIR}}
  storage: {filesystem: {chunks_directory: {{DIR}}/chunks, rules_directory: {{DIR}}/rules}}
schema_config:
  configs:
    - {from: 2024-01-01, {{STORE}}, object_store: filesystem, index: {prefix: index_, period: 24h}}
`

const (
	tsdbV13     = "store: tsdb, schema: v13"
	walWarning  = "contains a write-ahead log written by Loki"
	walFlushed  = "Loki has flushed all its lines"
	walReplayed = "the WAL of Loki is replayed"
)

// walWritten is within an hour of all lines in the archive of Loki's logs.
var walWritten = time.Unix(1798561152, 0)

// unpackWAL returns a directory of that archive. Each has the write-ahead log and the bucket of two streams, as Loki
// 3.7.6 has left them after it was stopped in some way.
func unpackWAL(t *testing.T, name string) string {
	root := t.TempDir()
	require.NoError(t, exec.Command("tar", "xzf", "../testdata/loki-wal.tar.gz", "-C", root).Run())
	return filepath.Join(root, name)
}

func linesOfWAL(t *testing.T, p *harness.Process) (lines []string, warned bool) {
	return harness.QueryAllOnce(t, p.URL, `{app=~"a.*"}`, walWritten.Add(-time.Hour), walWritten.Add(time.Hour))
}

// filesOfLoki returns the names, times and checksums of the segments.
func filesOfLoki(t *testing.T, dir string) string {
	const list = `cd "$0" && find 0* checkpoint.* -type f -exec cksum {} + -exec ls -l {} + 2>/dev/null; true`
	out, err := exec.Command("sh", "-c", list, filepath.Join(dir, "wal")).Output()
	require.NoError(t, err)
	require.NotEmpty(t, out)
	return string(out)
}

func TestLokisWAL(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		dir, store string
		unflushed  int
		lines      int
	}{
		// Besides ordinary lines, this log has a late line, and a record of three pages.
		"POST /ingester/shutdown":    {"shutdown", "store: boltdb-shipper, schema: v11", 0, 6},
		"the same without its index": {"shutdown", "store: boltdb-shipper, schema: v11", 2, 6},
		"flush_on_shutdown":          {"flush-on-shutdown", tsdbV13, 0, 6},
		"SIGTERM after /flush":       {"stop", tsdbV13, 2, 6},
		"after a checkpoint":         {"stop-after-checkpoint", tsdbV13, 2, 6},
		"only in a checkpoint":       {"stop-after-checkpoint", tsdbV13, 2, 4},
		"a late line":                {"stop-after-late-line", tsdbV13, 1, 5},
		"SIGKILL":                    {"kill", tsdbV13, 2, 6},
		"a torn record":              {"kill", tsdbV13, 2, 4},
	} {
		t.Run(name, func(t *testing.T) {
			dir := unpackWAL(t, tc.dir)
			switch name {
			case "the same without its index":
				require.NoError(t, os.RemoveAll(filepath.Join(dir, "chunks/index")))
			case "only in a checkpoint":
				require.NoError(t, os.Remove(filepath.Join(dir, "wal/00000006")))
			case "a torn record":
				require.NoError(t, os.Truncate(filepath.Join(dir, "wal/00000000"), 400))
			}
			config := harness.WriteConfig(t, dir, besideLokisWAL, "{{STORE}}", tc.store)
			before := filesOfLoki(t, dir)
			// No limit refuses a line.
			p := harness.NewProcess(t, dir, "-config.file="+config, "-ingester.max-global-streams-per-user=1",
				"-validation.reject-old-samples.max-age=1s", "-distributor.max-line-size=1")

			report, advised := harness.Output(t, "config", "check", config), false
			if tc.unflushed == 0 {
				require.NotContains(t, report, walWarning)
			} else {
				require.Contains(t, report, fmt.Sprintf("lacks the last lines of %d of its 2 streams", tc.unflushed))
				for _, point := range []string{"app/loki-chunk", "shipper/packed", "shipper/uploaded"} {
					p.Env = []string{"LOGSTORE_FAILPOINTS=" + point + "=kill"}
					p.Launch()
					require.NotZero(t, p.Wait(time.Minute), point)
				}
				// The last kill has followed the upload of the index, so the log counts as flushed. The killed store
				// may have noticed that: it checks the log while it uploads the files of the run before.
				p.Env, advised = nil, strings.Contains(p.Log(), walFlushed)
			}

			for run := range 2 {
				p.Start()
				lines, warned := linesOfWAL(t, p)
				require.Len(t, lines, tc.lines)
				require.False(t, warned)
				require.NoError(t, p.Stop())
				if run > 0 || !advised {
					require.Equal(t, run == 0, strings.Contains(p.Log(), walFlushed), p.Log())
				}
				require.NotContains(t, p.Log(), "replaying the WAL of Loki")
			}
			require.Equal(t, before, filesOfLoki(t, dir))

			// Lines that were found once may expire.
			require.NoError(t, os.RemoveAll(filepath.Join(dir, "chunks/index")))
			require.NotContains(t, harness.Output(t, "config", "check", config), walWarning)
		})
	}
}

func TestDamagedWALOfLokiWarnsUntilItIsMoved(t *testing.T) {
	t.Parallel()
	dir := unpackWAL(t, "kill")
	damaged := harness.WriteFile(t, dir, "wal/00000001", "x")
	lastWrite := walWritten.Add(30 * time.Minute)
	require.NoError(t, os.Chtimes(damaged, lastWrite, lastWrite))
	config := harness.WriteConfig(t, dir, besideLokisWAL, "{{STORE}}", tsdbV13)
	p := harness.NewProcess(t, dir, "-config.file="+config)
	for run := range 2 {
		require.Contains(t, harness.Output(t, "config", "check", config), "damaged or unknown write-ahead log")
		p.Kill()
		p.Start()
		lines, warned := linesOfWAL(t, p)
		require.Len(t, lines, 6)
		require.True(t, warned)
		_, warned = harness.QueryAllOnce(t, p.URL, `{app="a0"}`, lastWrite.Add(time.Second), lastWrite.Add(time.Hour))
		require.False(t, warned)
		require.Equal(t, run == 0, strings.Contains(p.Log(), walReplayed), p.Log())
	}

	require.NoError(t, os.Remove(damaged))
	_, warned := linesOfWAL(t, p)
	require.False(t, warned)
}

func TestDeletedAndExpiredLinesOfLokisWALStayAway(t *testing.T) {
	t.Parallel()
	dir := unpackWAL(t, "stop")
	log, aside := filepath.Join(dir, "wal/00000000"), filepath.Join(dir, "segment")
	require.NoError(t, os.Rename(log, aside))
	overrides := harness.WriteFile(t, dir, "overrides.yaml", "overrides: {}")
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteConfig(t, dir, besideLokisWAL, "{{STORE}}", tsdbV13),
		"-runtime-config.file="+overrides, "-compactor.retention-enabled=true",
		"-compactor.delete-request-cancel-period=1ms", "-compactor.compaction-interval=1s")
	p.Start()
	harness.Eventually(t, time.Minute, "the request is processed", deleteOldLines(t, p, `{app="a0"} != "line 1"`))
	require.NoError(t, p.Stop())

	// The flushed lines of a1 stay during the grace period of a new retention.
	harness.WriteFile(t, dir, "overrides.yaml",
		`overrides: {fake: {retention_stream: [{selector: '{app="a1"}', period: 24h}]}}`)
	require.NoError(t, os.Rename(aside, log))
	p.Start()
	lines, _ := linesOfWAL(t, p)
	require.ElementsMatch(t, []string{"line 1", "line 0", "line 1"}, lines)
	require.Contains(t, p.Log(), walReplayed)
}
