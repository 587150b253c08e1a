package security

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestStrangerGetsNoLines starts a store without the secret beside a cluster. It has the cluster's bucket, and then the
// address of a member that has died, but is sent no line.
func TestStrangerGetsNoLines(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 2, "-logstore.auth.cluster-secret=s3cret")
	first, second, stranger := c.Members[0], c.Members[1], c.Add()
	requireRefused := func(p *harness.Process, message string) {
		t.Helper()
		harness.SetFlags(p, "-logstore.auth.cluster-secret")
		p.Start()
		harness.Eventually(t, time.Minute, message, func() bool { return strings.Contains(first.Log(), message) })
		harness.PushFor(harness.NewWorkload(4), first.URL, time.Second)
		require.Positive(t, first.Metric("loki_ingester_memory_streams"))
		require.Zero(t, p.Metric("loki_ingester_memory_streams"))
	}

	requireRefused(stranger, "peer has not proved the cluster secret")
	c.WaitView(2, first, second)

	second.Kill()
	second.Dir = t.TempDir()
	requireRefused(second, "peer rejects calls")
}
