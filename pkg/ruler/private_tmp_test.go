package ruler

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

func TestNoRuleInPrivateTmp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t)
		c.configure = func(cfg *Config) { cfg.InPrivateTmp = true }
		m := c.start(t, "a")
		defer m.stop()
		err := m.SetGroup(t.Context(), "t", "ns", []byte("{name: g, rules: [{alert: a, expr: vector(1)}]}"))
		require.ErrorIs(t, err, ErrInvalid)
		require.ErrorContains(t, err, "PrivateTmp")
		_, err = m.Group(t.Context(), "t", "ns", "g")
		require.Error(t, err)
	})
}
