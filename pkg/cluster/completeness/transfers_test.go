package completeness

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/ring"
)

// handOver stops a member that has given all its lines to some peers. If it is offline, only the member "a" hears
// of that.
func (c *testCluster) handOver(id string, to ...string) {
	var holders []*ring.Member
	for _, peer := range to {
		holders = append(holders, &ring.Member{ID: peer})
	}
	m := c.running[id]
	m.Transferred(holders...)
	c.change(func() {
		c.ring[slices.IndexFunc(c.ring, func(m ring.Member) bool { return m.ID == id })].State = ring.Leaving
	})
	if !m.Leave(c.t.Context()) {
		c.running["a"].PeerFinished(m.cfg.Self.Incarnation, !m.TransfersAreReplicated())
	}
	c.leave(id)
}

func TestReplicatedHandOverNeedsNoRepair(t *testing.T) {
	for name, next := range map[string]func(c *testCluster){
		"it returns":         func(c *testCluster) { c.start("b") },
		"it returns empty":   func(c *testCluster) { c.wipe("b"); c.start("b") },
		"it stays away":      func(*testCluster) { pass(testHorizon) },
		"another dies":       func(c *testCluster) { c.kill("c") },
		"another hands over": func(c *testCluster) { c.handOver("c", "a", "d") },
	} {
		for _, isRecorded := range []bool{true, false} {
			t.Run(fmt.Sprint(name, ", recorded: ", isRecorded), func(t *testing.T) {
				inCluster(t, 2, []string{"a", "b", "c", "d"}, func(t *testing.T, c *testCluster) {
					s := c.startSurvivor()
					c.setOffline("b", !isRecorded)
					c.handOver("b", "a", "c")
					c.setOffline("b", false)
					pass(10 * time.Second)
					next(c)
					pass(time.Minute)
					require.Zero(t, s.flushes())
					require.Empty(t, s.exposed())
					for id := range c.running {
						require.Empty(t, c.warnings(id), id)
					}
				})
			})
		}
	}
}

func TestOnlyHolderOfAHandOverIsNeededUntilItHasFlushed(t *testing.T) {
	for _, flushes := range []bool{false, true} {
		inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
			s := c.startSurvivor()
			s.failing.Store(!flushes)
			// The peer is told before the ring shows that the member has left.
			c.running["b"].Transferred(&ring.Member{ID: "a"})
			c.running["b"].Leave(t.Context())
			s.ledger.PeerHandedOver()
			pass(time.Second)
			c.leave("b")
			pass(10 * time.Second)
			if flushes {
				// Chunks that were opened after the cutoff keep the watermark just behind it.
				c.change(func() { c.stored["a"] = s.cutoffs[0].Add(time.Nanosecond) })
			}
			pass(time.Minute)
			c.kill("a")
			require.Equal(t, flushes, len(c.warnings("c")) == 0)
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

// The bucket takes the record from the beginning of a stop, but not the one from its end.
func TestUnrecordedHandOverToTooFewPeersLeavesNoGap(t *testing.T) {
	for _, factor := range []int{1, 2} {
		inCluster(t, factor, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
			c.running["b"].BeginStop()
			pass(2 * time.Second)
			c.setOffline("b", true)
			c.handOver("b", "a")
			c.setOffline("b", false)
			c.startEmpty("b")
			c.kill("a")
			require.NotEmpty(t, c.warnings("c"), "the only holder is missing")

			c.start("a")
			c.kill("c")
			c.startEmpty("c")
			pass(viewLifetime)
			for id := range c.running {
				require.Empty(t, c.warnings(id), "factor %d, %s", factor, id)
			}
		})
	}
}
