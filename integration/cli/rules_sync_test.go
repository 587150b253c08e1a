package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

func TestSyncRestoresLostRules(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "shop.yaml")
	require.NoError(t, os.WriteFile(file, []byte("groups: [{name: g, rules: [{alert: A, expr: vector(1)}]}]"), 0o600))
	p := harness.NewProcess(t, dir)
	p.Start()
	sync := func() string {
		out, err := exec.Command(harness.Binary(t), "rules", "sync", "-write", "-addr="+p.URL, file).CombinedOutput()
		require.NoError(t, err, string(out))
		return string(out)
	}
	require.Contains(t, sync(), "stored shop/g")
	harness.Eventually(t, time.Minute, "the store has marked its rules", func() bool {
		_, err := os.Stat(filepath.Join(dir, "data/rules.marker"))
		return err == nil
	})
	require.Contains(t, sync(), "0 groups to add")

	objects, err := filepath.Glob(filepath.Join(dir, "data/rules/*"))
	require.NoError(t, err)
	for _, path := range objects {
		require.NoError(t, os.RemoveAll(path))
	}
	require.Contains(t, sync(), "stored shop/g")
	require.NoError(t, p.Stop())
	p.Start()
	require.Contains(t, sync(), "0 groups to add")
}
