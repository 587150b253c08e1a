package loki

import (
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

// TestLokisWAL starts on what Loki 3.7.6 has left after it was stopped in several ways. Each directory of the archive
// has the write-ahead log and the bucket of two streams.
func TestLokisWAL(t *testing.T) {
	t.Parallel()
	const (
		tsdb    = "store: tsdb, schema: v13"
		warning = "contains a write-ahead log written by Loki"
		flushed = "Loki has flushed all its lines"
	)
	for name, tc := range map[string]struct{ dir, store, want string }{
		// Besides ordinary lines, this log has a late line, and a record of three pages.
		"POST /ingester/shutdown": {"shutdown", "store: boltdb-shipper, schema: v11", flushed},
		"flush_on_shutdown":       {"flush-on-shutdown", tsdb, flushed},
		"SIGTERM after /flush":    {"stop", tsdb, "lacks the last lines of 2 of its 2 streams"},
		"only in a checkpoint":    {"stop-after-checkpoint", tsdb, "lacks the last lines of 2 of its 2 streams"},
		"a late line":             {"stop-after-late-line", tsdb, "lacks the last lines of 1 of its 2 streams"},
		"SIGKILL":                 {"kill", tsdb, "lacks the last lines of 2 of its 2 streams"},
		"a damaged log":           {"flush-on-shutdown", tsdb, "damaged or unknown write-ahead log"},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			require.NoError(t, exec.Command("tar", "xzf", "../testdata/loki-wal.tar.gz", "-C", root).Run())
			dir := filepath.Join(root, tc.dir)
			switch name {
			case "only in a checkpoint":
				require.NoError(t, os.Remove(filepath.Join(dir, "wal/00000006")))
			case "a damaged log":
				harness.WriteFile(t, dir, "wal/00000007", "x")
			}
			config := harness.WriteConfig(t, dir, besideLokisWAL, "{{STORE}}", tc.store)
			warns := tc.want != flushed

			report := harness.Output(t, "config", "check", config)
			require.Equal(t, warns, strings.Contains(report, warning), report)

			p := harness.NewProcess(t, dir, "-config.file="+config)
			p.Start()
			harness.Eventually(t, time.Minute, tc.want, func() bool { return strings.Contains(p.Log(), tc.want) })
			require.NoError(t, p.Stop())
			require.Equal(t, warns, strings.Contains(p.Log(), warning), p.Log())

			// Lines that were found once may expire.
			require.NoError(t, os.RemoveAll(filepath.Join(dir, "chunks/index")))
			report = harness.Output(t, "config", "check", config)
			require.Equal(t, warns, strings.Contains(report, warning), report)
		})
	}
}
