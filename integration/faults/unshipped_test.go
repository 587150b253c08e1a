package faults

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
)

// TestUnshippedIndex flushes all members while the bucket accepts chunks but no index files, and then kills and
// restarts the members one by one. The flushed chunks are in no member's memory and in no index file of the bucket.
// Every member must still find them through the members that have their index entries.
func TestUnshippedIndex(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 2, "-distributor.replication-factor=1")
	w := harness.NewWorkload(4)
	w.Pause = 0
	for _, p := range c.Members {
		harness.PushFor(w, p.URL, 500*time.Millisecond)
	}
	c.Way.Break(faultproxy.Rule{Method: http.MethodPut, PathPrefix: "/loki-chunks/index/", Fault: faultproxy.Reset()})
	inMemory := func() (n float64) {
		for _, p := range c.Members {
			n += p.Metric("loki_ingester_memory_chunks")
		}
		return n
	}
	require.Eventually(t, func() bool { c.Flush(); return inMemory() == 0 }, time.Minute, 200*time.Millisecond)
	unshipped := func() {
		t.Helper()
		chunks, indexes := harness.BucketKeys(t, c.S3.Directory("loki-chunks"))
		require.NotZero(t, chunks)
		require.Zero(t, indexes, "nothing tells what the chunks are")
		require.Zero(t, inMemory())
		for _, p := range c.Members {
			require.Eventually(t, func() bool { return p.Metric("logstore_index_files_not_uploaded") > 0 }, time.Minute, 20*time.Millisecond)
			w.Check(t, p.URL)
		}
	}
	unshipped()
	for _, p := range c.Members {
		p.Kill()
		p.Start()
		c.WaitRing(2)
		unshipped()
	}
	c.Way.Heal()
	c.FlushWait(t)
	for _, p := range c.Members {
		w.Check(t, p.URL)
	}
	_, indexes := harness.BucketKeys(t, c.S3.Directory("loki-chunks"))
	require.NotZero(t, indexes)
}
