package cluster

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
)

// TestClusterScales scales a cluster from three members to five and down to two under load. Members leave with their
// disks. The chunks that they could not flush because the bucket was unavailable must have been transferred to peers,
// and so must the index files that were not uploaded.
func TestClusterScales(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 3)
	l := harness.StartLoad("crash", harness.FaultClients, c.URLs())
	time.Sleep(harness.Pick(time.Second, 30*time.Second))

	begin := time.Now()
	c.Add().Launch()
	c.Add().Launch()
	c.WaitRing(5)
	l.PushTo(c.Members...)
	time.Sleep(harness.Pick(time.Second, time.Minute))
	for _, p := range c.Members {
		require.Eventually(t, func() bool { return p.Metric("loki_ingester_memory_streams") > 0 }, time.Minute, 50*time.Millisecond, "it has its share")
	}
	l.Quiet(t, "three become five", begin, false)

	begin = time.Now()
	last := leaving(c, l, 4)
	require.Equal(t, http.StatusNoContent, harness.Post(t, last, "/ingester/prepare_shutdown"))
	c.Way.Break(faultproxy.Rule{Fault: faultproxy.Reset()})
	require.NoError(t, last.Stop(), last.Log())
	require.Regexp(t, `transferred unflushed chunks to peers.*chunks=[1-9][0-9]* left=0`, last.Log())
	require.NoFileExists(t, filepath.Join(last.Dir, "ingester.tokens"))
	vanish(c, last)
	c.Way.Heal()
	l.Quiet(t, "five become four while S3 is away", begin, false)
	// A member that still takes S3 for unavailable would transfer its chunks, and have no index files.
	const requests = "loki_s3_request_duration_seconds_count"
	answered := func() float64 { return c.Members[3].Metric(requests, `status_code="200"`, `object_store="aws"`) }
	before := answered()
	harness.Eventually(t, time.Minute, "an answer of S3", func() bool { return answered() > before })

	begin = time.Now()
	last = leaving(c, l, 3)
	c.Way.Break(faultproxy.Rule{Method: http.MethodPut, PathPrefix: "/loki-chunks/index/", Fault: faultproxy.Reset()})
	require.NoError(t, last.Stop(), last.Log())
	require.Regexp(t, `transferred index files to peers.*files=[1-9][0-9]* left=0`, last.Log())
	vanish(c, last)
	c.Way.Heal()
	l.Quiet(t, "four become three while S3 takes no index", begin, false)

	begin = time.Now()
	last = leaving(c, l, 2)
	require.Equal(t, http.StatusNoContent, harness.Post(t, last, "/ingester/shutdown?delete_ring_tokens=true"))
	require.Zero(t, last.Wait(time.Minute), last.Log())
	vanish(c, last)
	l.Quiet(t, "three become two by request", begin, false)
	l.Everywhere(t, c.Members)
	c.FlushWait(t)
	for _, p := range c.Members {
		l.Sees(t, p)
	}
}

// leaving returns the last member after clients have stopped using it.
func leaving(c *harness.Cluster, l *harness.Load, n int) *harness.Process {
	l.PushTo(c.Members[:n]...)
	l.Asking.Lock() // all requests to that member are completed
	defer l.Asking.Unlock()
	return c.Members[n]
}

// vanish deletes the disk of the last member, and removes it from Members.
func vanish(c *harness.Cluster, p *harness.Process) {
	c.T.Helper()
	require.NoError(c.T, os.RemoveAll(p.Dir))
	c.Members = c.Members[:len(c.Members)-1]
	c.WaitView(len(c.Members), c.Members...)
}
