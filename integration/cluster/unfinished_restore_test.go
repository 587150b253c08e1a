package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/format/snapshot"
)

func TestStoreWarnsOfAnUnfinishedRestore(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	record := filepath.Join(dir, "data", "chunks", snapshot.RestoreKey)
	require.NoError(t, os.MkdirAll(filepath.Dir(record), 0o700))
	body := `{"version":1,"snapshot":"20260110T020000Z","complete":false,"ended":false}`
	require.NoError(t, os.WriteFile(record, []byte(body), 0o600))

	p := harness.NewProcess(t, dir, "-common.path-prefix="+filepath.Join(dir, "data"))
	p.Start()
	harness.Eventually(t, time.Minute, "the warning", func() bool {
		return strings.Contains(p.Log(), "restore is unfinished")
	})
	require.Contains(t, p.Log(), "snapshot=20260110T020000Z")
}
