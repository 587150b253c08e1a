package completeness

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/ring"
)

func TestHasOlderRecord(t *testing.T) {
	inCluster(t, 2, []string{"a", "b"}, func(t *testing.T, c *testCluster) {
		has := func(id string, incarnation uint64) bool {
			pass(time.Second)
			return c.running["a"].HasOlderRecord(t.Context(), ring.Member{ID: id, Incarnation: incarnation}, time.Now())
		}
		write := func(r record) {
			r.Version, r.ID, r.Disk = recordVersion, "older", "disk"
			require.NoError(t, c.bucket.Put(t.Context(), r.key(), encode(r)))
		}
		require.False(t, has("b", c.running["b"].cfg.Self.Incarnation), "this release has to prove the secret")
		require.False(t, has("older", 1))

		write(record{Incarnation: 1, Number: 1})
		require.True(t, has("older", 1))
		require.False(t, has("older", 2))

		write(record{Incarnation: 1, Number: 2, Left: true})
		require.False(t, has("older", 1))

		write(record{Incarnation: 2, Number: 3})
		require.True(t, has("older", 2))
		pass(lapsedForReaders)
		require.False(t, has("older", 2), "the process has ended")
	})
}
