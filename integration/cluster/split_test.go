package cluster

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestClusterSplits partitions the network between members under load: one member is unreachable for everybody; one is
// unreachable for the others but not for its clients; the cluster is split into halves that forget each other. No push
// is lost and no query fails, and when the network is repaired every member has every acknowledged line once.
func TestClusterSplits(t *testing.T) {
	t.Parallel()
	harness.OnlyInSoak(t, "the model test has the same partitions on virtual time")
	if !harness.MayLayCables(t) {
		return
	}
	c := harness.NewCabledCluster(t, 4)
	m := c.Members
	l := harness.StartLoad("crash", harness.FaultClients, c.URLs())
	time.Sleep(time.Second)

	begin := time.Now()
	c.Cables.Isolate(4)
	time.Sleep(time.Second)
	l.PushTo(m[0], m[1], m[2])
	c.WaitView(3, m[0], m[1], m[2])
	time.Sleep(harness.Pick(2*time.Second, 2*time.Minute))
	l.Quiet(t, "one is cut off, also from its clients, S3 and Redis", begin, false)
	heal(c, t, l)

	// Only the isolated member has the lines that it accepts from now on, until the network is repaired.
	l.PushTo(m[0], m[1], m[2])
	time.Sleep(500 * time.Millisecond)
	begin = time.Now()
	c.Cables.Split([]int{1, 2, 3}, []int{4})
	alone := harness.StartLoad("alone", 2, []string{m[3].URL}) // its queries wait until it has detected that the others are unavailable
	c.WaitView(3, m[0], m[1], m[2])
	time.Sleep(harness.Pick(2*time.Second, 2*time.Minute))
	require.NotZero(t, m[3].Metric("logstore_distributor_degraded_writes_total"), "it is alone and says so")
	l.Quiet(t, "split 3+1, the three", begin, false)
	alone.Quiet(t, "split 3+1, the one", begin, false)
	heal(c, t, l, alone)
	alone.Everywhere(t, m)

	l.Everywhere(t, m)
	c.FlushWait(t)
	begin = time.Now()
	c.Cables.Split([]int{1, 2}, []int{3, 4})
	halves := []*harness.Load{harness.StartLoad("first", harness.FaultClients/2, c.URLs()[:2]), harness.StartLoad("second", harness.FaultClients/2, c.URLs()[2:])}
	c.WaitView(2, m...)
	time.Sleep(harness.Pick(time.Second, 2*time.Minute))
	require.Equal(t, http.StatusFound, forget(t, m[0], "loki-3"), "as somebody may do who knows of one half only")
	require.Equal(t, http.StatusFound, forget(t, m[2], "loki-1"))
	time.Sleep(time.Second)
	for _, p := range m {
		l.Sees(t, p)
	}
	halves[0].Quiet(t, "split 2+2, the first half", begin, false)
	halves[1].Quiet(t, "split 2+2, the second half", begin, false)
	heal(c, t, halves...)
	halves[0].Everywhere(t, m)
	halves[1].Everywhere(t, m)
	for _, p := range m {
		require.Len(t, ringOf(t, p, "/ring"), 4)
	}
}

// heal removes all cuts and waits until all members are in each ring. Then clients use all of them.
func heal(c *harness.Cluster, t *testing.T, loads ...*harness.Load) {
	t.Helper()
	begin := time.Now()
	c.Cables.Heal()
	c.WaitRing(len(c.Members))
	for _, l := range loads {
		l.PushTo(c.Members...)
	}
	time.Sleep(time.Second)
	for _, l := range loads {
		l.Quiet(t, "healed", begin, false)
	}
}
