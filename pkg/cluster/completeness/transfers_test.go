package completeness

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/ring"
)

// handOver stops a member that has given its lines to enough peers, and has told the member "a" so.
func (c *testCluster) handOver(id string) {
	c.change(func() {
		c.ring[slices.IndexFunc(c.ring, func(m ring.Member) bool { return m.ID == id })].State = ring.Leaving
	})
	c.running["a"].AwaitRestart(c.running[id].cfg.Self.Incarnation)
	c.change(func() { c.unlistLocked(id) })
	c.kill(id)
}

func TestRepairWaitsAfterAReplicatedHandOver(t *testing.T) {
	for name, test := range map[string]struct {
		next    func(c *testCluster)
		flushes bool
	}{
		"it returns":         {func(c *testCluster) { c.start("b"); pass(2 * restartTime) }, false},
		"it returns empty":   {func(c *testCluster) { c.wipe("b"); c.start("b") }, true},
		"it stays away":      {func(*testCluster) { pass(restartTime) }, true},
		"it returns to die":  {func(c *testCluster) { c.start("b"); c.remove("b") }, true},
		"another dies":       {func(c *testCluster) { c.kill("c") }, true},
		"another hands over": {func(c *testCluster) { c.handOver("c") }, true},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 2, []string{"a", "b", "c", "d"}, func(t *testing.T, c *testCluster) {
				s := c.startSurvivor()
				c.handOver("b")
				pass(time.Minute)
				require.Zero(t, s.flushes())
				require.Equal(t, StateRemoved, s.exposed(), "a second missing member would cause warnings")

				test.next(c)
				pass(time.Minute)
				require.Equal(t, test.flushes, s.flushes() > 0)
			})
		})
	}
}

func TestOneTransferToTooFewPeersNeedsARepair(t *testing.T) {
	for factor, replicated := range map[int]bool{1: false, 2: true, 3: false} {
		inCluster(t, factor, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
			a, peers := c.running["a"], []*ring.Member{{ID: "b"}, {ID: "c"}}
			a.Transferred(peers...)
			require.Equal(t, replicated, a.TransfersAreReplicated())
			a.Transferred(peers[0])
			a.Transferred(peers...)
			require.False(t, a.TransfersAreReplicated())
		})
	}
}
