package upgrade

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

const undoRollbackConfig = `
auth_enabled: false
common: {path_prefix: data}
storage_config:
  boltdb_shipper: {resync_interval: 200ms}
limits_config: {reject_old_samples: false, retention_period: %s}
compactor:
  retention_enabled: true
  delete_request_store: filesystem
  compaction_interval: 300ms
  retention_delete_delay: 15s
`

// TestUndoAcrossRollback undoes a part of an expiry, and goes back to the old binary $LOGSTORE_OLD. That binary must
// find the restored lines, and remove only the chunk that has stayed expired.
func TestUndoAcrossRollback(t *testing.T) {
	old := os.Getenv("LOGSTORE_OLD")
	if old == "" {
		t.Skip("make soak runs it: LOGSTORE_OLD must name the program of an older version")
	}
	dir := t.TempDir()
	var p *harness.Process
	start := func(bin, retention string, flags ...string) {
		harness.WriteFile(t, dir, "config.yaml", fmt.Sprintf(undoRollbackConfig, retention))
		p = harness.NewProcess(t, dir, append(flags, "-config.file=config.yaml")...)
		p.Bin = bin
		p.Start()
	}
	waitFor := func(what string, want ...string) {
		harness.Eventually(t, time.Minute, what, func() bool {
			got := harness.QueryAll(t, p.URL, `{app="a"}`, time.Now().AddDate(0, 0, -25), time.Now())
			slices.Sort(got)
			return slices.Equal(got, want)
		})
	}
	const atOnce = "-logstore.shorten-retention-after=0s"

	start(old, "30d")
	for _, age := range []int{20, 10, 1} {
		stream := wire.PushStream{Labels: fmt.Sprintf(`{app="a", age="%d"}`, age)}
		at := time.Now().AddDate(0, 0, -age).UnixNano()
		stream.Entries = []wire.PushEntry{{Timestamp: at, Line: fmt.Appendf(nil, "age %02d", age)}}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{stream}))
	}
	require.NoError(t, p.Stop())

	start("", "3d", atOnce)
	waitFor("the mistaken retention has acted", "age 01")
	require.NoError(t, p.Stop())
	start("", "15d", atOnce)
	waitFor("the expiry is undone", "age 01", "age 10")
	require.NoError(t, p.Stop())

	start(old, "15d")
	harness.Eventually(t, time.Minute, "the old version has removed the expired chunk", func() bool {
		return p.Metric("logstore_compactor_chunks_deleted_total") == 1
	})
	waitFor("the old version finds the restored line", "age 01", "age 10")
	require.NoError(t, p.Stop())

	start("", "30d")
	waitFor("the removed chunk does not come back", "age 01", "age 10")
	harness.Eventually(t, time.Minute, "its expiry record is gone", func() bool {
		return len(harness.FilesBelow(t, dir, "/marks-expired/")) == 0
	})
}
