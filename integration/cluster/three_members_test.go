package cluster

import (
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// clusterFileWithoutRedis writes a copy of harness.ClusterFile whose caches are in memory, and returns its path.
func clusterFileWithoutRedis(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(harness.ClusterFile)
	require.NoError(t, err)
	redis := regexp.MustCompile(`redis:\n +endpoint: .*\n +expiration: .*`)
	config := redis.ReplaceAllLiteralString(string(text), "embedded_cache: {enabled: true}")
	// Flags name the members by their addresses.
	config = regexp.MustCompile(` +join_members: .*\n`).ReplaceAllLiteralString(config, "")
	require.NotContains(t, config, "redis")
	require.Contains(t, config, "schema: v11")
	require.Contains(t, config, "replication_factor: 2")
	return harness.WriteFile(t, t.TempDir(), "cluster.yaml", config)
}

// TestThreeMembers is the cluster of make test: three members with two replicas on schema v11 and an S3 server. Every
// acknowledged line must be returned once: while a member is dead, after its restart, and from the bucket alone.
func TestThreeMembers(t *testing.T) {
	t.Parallel()
	file := clusterFileWithoutRedis(t)
	c := &harness.Cluster{T: t, Size: 3, File: file, Net: harness.LoopbackNet(), WithoutRedis: true}
	c.InBucket()
	w := harness.NewWorkload(8)
	w.Pause = 25 * time.Millisecond
	pushAndCheck := func() {
		t.Helper()
		for _, url := range c.URLs() {
			before := w.Acks()
			harness.Eventually(t, time.Minute, "the member acknowledges a push", func() bool {
				harness.PushFor(w, url, 200*time.Millisecond)
				return w.Acks() > before
			})
		}
		for _, url := range c.URLs() {
			w.Check(t, url)
		}
	}

	pushAndCheck()
	c.FlushWait(t)
	pushAndCheck()

	// Nobody has flushed the latest lines, so the others can return those of the dead member only from their replicas.
	victim := c.Members[1]
	require.Positive(t, victim.Metric("loki_ingester_memory_chunks"))
	victim.Kill()
	pushAndCheck()

	victim.Start()
	c.WaitRing(3)
	pushAndCheck()

	c.FlushWait(t)
	for _, p := range c.Members {
		require.NoError(t, p.Stop(), p.Log())
	}
	onNewDisks := &harness.Cluster{T: t, Size: 3, File: file, Net: c.Net, WithoutRedis: true, S3: c.S3, Way: c.Way}
	onNewDisks.Start()
	w.Check(t, onNewDisks.Members[0].URL)
}
