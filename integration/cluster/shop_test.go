package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/shop"
)

// TestShopOnThreeMembers replays real exports into three members with two replicas on schema v11. Then each export is
// sent again, to another member.
func TestShopOnThreeMembers(t *testing.T) {
	t.Parallel()
	file := clusterFileWithoutRedis(t)
	c := &harness.Cluster{T: t, Size: 3, File: file, Net: harness.LoopbackNet(), WithoutRedis: true}
	c.InBucket()
	exports, err := shop.Load(time.Now(), "pool", "overflow")
	require.NoError(t, err)
	urls := c.URLs()
	check := func() {
		t.Helper()
		for _, url := range urls {
			require.Equal(t, exports.Counts(), shop.Stored(t, url, ""))
		}
	}

	for _, order := range [][]string{urls, {urls[1], urls[2], urls[0]}} {
		require.NoError(t, exports.Send(t.Context(), order...))
		check()
		c.FlushWait(t)
		check()
	}
}
