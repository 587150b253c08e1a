package cluster

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
)

// TestClusterFile runs one member with the operator's file unchanged. Only ports are set by flags.
func TestClusterFile(t *testing.T) {
	t.Parallel()
	if !harness.OnLoopbackAlone(t) {
		return
	}
	s3 := testservers.StartVersityGW(t, "loki-chunks", "loki-rules")
	file, err := filepath.Abs(harness.ClusterFile)
	require.NoError(t, err)
	p := harness.NewProcess(t, t.TempDir(), append(clusterDirectories(t), "-config.file="+file, "-config.expand-env=true")...)
	p.Env = []string{
		"S3_ACCESS_KEY=" + s3.AccessKeyID, "S3_SECRET_KEY=" + s3.SecretAccessKey, "S3_URL=" + s3.Address,
		"S3_BUCKET=loki-chunks", "S3_RULES_BUCKET=loki-rules", "ALERTMANAGER_URL=http://127.0.0.1:9/",
	}
	p.Start()
	require.NotContains(t, p.Log(), "configuration keys have no effect", "all that the operator wrote is obeyed")
	require.NotContains(t, p.Log(), s3.SecretAccessKey)
	w := harness.NewWorkload(2)
	harness.PushFor(w, p.URL, 300*time.Millisecond)
	w.Check(t, p.URL)
	harness.WaitFlushed(t, p, time.Minute)
	chunks, indexes := harness.BucketKeys(t, s3.Directory("loki-chunks"))
	require.NotZero(t, chunks)
	require.NotZero(t, indexes)
	w.Check(t, p.URL)
	_, config, err := p.Get("/config")
	require.NoError(t, err)
	require.NotContains(t, config, s3.SecretAccessKey)
	require.NoError(t, p.Stop(), p.Log())
	p.Start()
	w.Check(t, p.URL)
}

// clusterDirectories creates the file's directory /loki for this test if it is permitted, and else returns flags that
// set other directories.
func clusterDirectories(t *testing.T) []string {
	t.Helper()
	if err := os.Mkdir("/loki", 0o755); err == nil {
		t.Cleanup(func() { require.NoError(t, os.RemoveAll("/loki")) })
		return nil
	}
	dir := t.TempDir()
	t.Logf("cannot make /loki, so its directories are in %s", dir)
	return []string{"-boltdb.shipper.active-index-directory=" + dir + "/index", "-boltdb.shipper.cache-location=" + dir + "/boltdb-cache"}
}

// TestClusterFileNeedsItsEnvironment starts without the environment variables, and checks that the empty address of the
// bucket is reported.
func TestClusterFileNeedsItsEnvironment(t *testing.T) {
	t.Parallel()
	if !harness.OnLoopbackAlone(t) {
		return
	}
	file, err := filepath.Abs(harness.ClusterFile)
	require.NoError(t, err)
	p := harness.NewProcess(t, t.TempDir(), "-config.file="+file, "-config.expand-env=true")
	p.Launch()
	require.Equal(t, 1, p.Wait(time.Minute), p.Log())
	require.Contains(t, p.Log(), "storage_config.aws: ")
	require.Contains(t, p.Log(), "it names no host and no region")
}
