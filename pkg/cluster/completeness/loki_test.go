package completeness

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBesideLoki(t *testing.T) {
	inCluster(t, 2, []string{"a", "b"}, func(t *testing.T, c *testCluster) {
		var lokis atomic.Pointer[[]string]
		lokis.Store(&[]string{"10.0.0.3:7946"})
		c.configure = func(_ *Config, deps *Deps) { deps.Lokis = func() []string { return *lokis.Load() } }
		c.start("c")

		read := c.read("c")
		require.Equal(t, Verdict{Warnings: []string{WarnLoki}}, Of(read.fetches))
		require.True(t, read.Incomplete())
		require.True(t, MissesLines(WarnLoki), "strict reads fail")

		lokis.Store(new([]string))
		require.Equal(t, Verdict{Cacheable: true}, Of(c.read("c").fetches))
	})
}
