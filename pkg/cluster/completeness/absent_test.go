package completeness

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAwaited(t *testing.T) {
	// removed runs a test after the ring has removed the dead member c, and d has left by itself.
	removed := func(name string, test func(t *testing.T, c *testCluster)) {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 2, []string{"a", "b", "c", "d"}, func(t *testing.T, c *testCluster) {
				c.leave("d")
				c.kill("c")
				require.Empty(t, c.running["a"].Awaited(), "c is still in the ring")
				require.Empty(t, c.running["b"].Awaited())
				c.change(func() { c.unlistLocked("c") })
				require.Equal(t, []string{"c"}, c.running["a"].Awaited())
				require.Equal(t, []string{"c"}, c.running["b"].Awaited())
				test(t, c)
			})
		})
	}
	removed("until it is back", func(t *testing.T, c *testCluster) {
		c.start("c")
		require.Empty(t, c.running["a"].Awaited())
	})
	removed("also by new members", func(t *testing.T, c *testCluster) {
		c.start("e")
		pass(lease)
		require.Equal(t, []string{"c"}, c.running["e"].Awaited())
	})
	removed("until an operator gives it up at any member", func(t *testing.T, c *testCluster) {
		c.running["b"].GiveUp("c")
		pass(lease)
		require.Empty(t, c.running["a"].Awaited())
	})
	removed("for a limited time", func(t *testing.T, c *testCluster) {
		pass(testHorizon / 2)
		require.Empty(t, c.running["a"].Awaited())
	})
}
