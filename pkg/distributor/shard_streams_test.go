package distributor

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/logline"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// pushOne pushes a line of one stream every tenth of a second, and returns how many bytes of it each member got, and the
// number of shards.
func (c *testCluster) pushOne(t *testing.T, lines, size int) (bytes []int, names int) {
	t.Helper()
	for _, m := range c.members {
		m.lines = map[string]int{}
	}
	for range lines {
		req := wire.GetPushRequest()
		req.Streams = append(req.Streams, wire.PushStream{Labels: `{app="a"}`, Entries: []wire.PushEntry{
			{Timestamp: time.Now().UnixNano(), Line: []byte(strings.Repeat("x", size))},
		}})
		require.NoError(t, c.d.Push(tenant.Inject(t.Context(), "acme"), req))
		time.Sleep(100 * time.Millisecond)
	}
	seen, copies := map[string]bool{}, 0
	for _, m := range c.members {
		bytes = append(bytes, len(m.lines)*size)
		copies += len(m.lines)
		for line := range m.lines {
			name, _, _ := strings.Cut(line, "}")
			seen[name] = true
			require.Equal(t, `{app="a"}`, writeapi.TextWithoutShard(name+"}"))
		}
	}
	require.Equal(t, min(c.factor, len(c.members))*lines, copies)
	return bytes, len(seen)
}

// TestSplit pushes a stream that is too fast for two members, and then slower: it is sharded, so that all three have the same
// share of it, until it has been slow for a while.
func TestSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 3, 2)
		lim := conformanceLimits()
		lim.IngestionRateMB, lim.IngestionBurstSizeMB = 1000, 1000
		lim.ShardStreams.Enabled, lim.ShardStreams.DesiredRate = true, 1000
		c.d.split.from = 10_000
		require.NoError(t, c.d.limits.Set("acme", lim))

		bytes, names := c.pushOne(t, 100, 900) // 9 kB a second
		require.Equal(t, 1, names)
		require.ElementsMatch(t, []int{0, 90_000, 90_000}, bytes, "one pair has all")
		require.Zero(t, testutil.ToFloat64(c.d.metrics.splits))

		c.pushOne(t, 20, 2000) // 20 kB a second, which is more than one pair should get
		bytes, names = c.pushOne(t, 600, 2000)
		require.Equal(t, 3, names)
		for i, n := range bytes {
			require.InDelta(t, 2.0/3, float64(n)/(600*2000), 0.05, "member %d has a share of %v", i, bytes)
		}
		require.NotZero(t, testutil.ToFloat64(c.d.metrics.splits))

		_, names = c.pushOne(t, 100, 100)
		require.Equal(t, 3, names, "it may soon be fast again")
		time.Sleep(splitFor)
		c.pushOne(t, 20, 100)
		_, names = c.pushOne(t, 100, 100)
		require.Equal(t, 1, names)

		lim.ShardStreams.Enabled = false
		require.NoError(t, c.d.limits.Set("acme", lim))
		_, names = c.pushOne(t, 100, 2000)
		require.Equal(t, 1, names)
	})
}

// TestSplitPlaces checks the number of shards, and that nothing is sharded if that relieves no member.
func TestSplitPlaces(t *testing.T) {
	for _, tc := range []struct{ members, factor, wanted, parts int }{
		{1, 2, 9, 1}, {2, 2, 9, 1}, {3, 3, 9, 1}, {3, 2, 2, 3}, {3, 2, 9, 3}, {3, 1, 2, 2}, {5, 2, 2, 2}, {5, 2, 5, 5}, {5, 3, 2, 3}, {7, 2, 100, 7},
	} {
		c := newTestCluster(t, tc.members, tc.factor)
		for n := range 20 {
			info := newStreamInfo(fmt.Sprintf(`{app="a%d"}`, n), "acme", &limitsOfSplit, logline.DefaultDetector, nil)
			parts := c.d.split.shard(info, "acme", tc.wanted)
			require.Len(t, parts, tc.parts, "%+v", tc)
			require.Equal(t, info.text, parts[0].text)
			require.Equal(t, parts, c.d.split.shard(info, "acme", tc.wanted))
		}
	}
}

var limitsOfSplit = conformanceLimits()
