package completeness

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/ring"
)

// stopListed stops members gracefully, as with unregister_on_shutdown: false.
func (c *testCluster) stopListed(ids ...string) {
	for _, id := range ids {
		c.change(func() {
			c.ring[slices.IndexFunc(c.ring, func(m ring.Member) bool { return m.ID == id })].State = ring.Leaving
		})
		c.running[id].Leave(c.t.Context())
		c.kill(id)
	}
}

func TestStoppedMembersInTheRing(t *testing.T) {
	checkHistories(t, []history{
		{"three stop", func(c *testCluster) {
			c.stopListed("a", "b", "d")
			require.Empty(c.t, c.awaited("c"))
			require.Len(c.t, c.running["c"].Members(), 1)
			require.Empty(c.t, c.running["c"].Missing())
			require.False(c.t, c.running["c"].Holds())
		}, complete},
		{"one stops, then two die", func(c *testCluster) { c.stopListed("a"); c.kill("b", "d") }, complete},
		{"three stop, and stay listed for long", func(c *testCluster) {
			c.stopListed("a", "b", "d")
			require.Empty(c.t, c.warnings("c"))
			pass(2 * testHorizon)
		}, complete},
		{"three stop, and the reader starts again", func(c *testCluster) {
			c.stopListed("a", "b", "d", "c")
			c.start("c")
		}, complete},
		{"one stops without the bucket, then two die", func(c *testCluster) {
			c.setOffline("a", true)
			c.stopListed("a")
			c.kill("b", "d")
		}, WarnTooMany},
		{"one stops and returns, then three die", func(c *testCluster) {
			c.stopListed("a")
			require.Empty(c.t, c.warnings("c"))
			c.start("a")
			c.kill("a", "b", "d")
		}, WarnTooMany},
		{"one stops, returns behind a partition and writes alone", func(c *testCluster) {
			c.stopListed("a")
			pass(time.Minute)
			require.Empty(c.t, c.warnings("c"))
			c.setCut("a", true)
			c.start("a")
			c.write("a", "a")
		}, WarnUnreplicated},
	})
}
