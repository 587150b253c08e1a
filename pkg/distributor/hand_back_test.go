package distributor

import (
	"strconv"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/cluster/rpc"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/ring"
)

// TestHandBack checks that a stream counts as handed back only if its whole replica set has it.
func TestHandBack(t *testing.T) {
	stream := writeapi.Stream{Entries: []wire.PushEntry{{Line: []byte("one")}}}
	for n := 0; n == 0 || ring.Token("acme", stream.Hash)%4 != 1; n++ { // The replicas are m1 and m2.
		stream.Labels = labels.FromStrings("n", strconv.Itoa(n))
		stream.Text, stream.Hash = stream.Labels.String(), labels.StableHash(stream.Labels)
	}
	oneZone := func(c *testCluster) { c.members[1].Zone, c.members[2].Zone = "a", "a" }
	for name, tc := range map[string]struct {
		set        func(c *testCluster)
		zoneAware  bool
		fails      bool
		placements int
	}{
		"both replicas take it":    {set: func(*testCluster) {}},
		"one replica fails":        {set: func(c *testCluster) { c.members[2].fault = fails }, fails: true},
		"one replica is down":      {set: func(c *testCluster) { c.set(rpc.Unavailable, 1) }, fails: true},
		"this member is a replica": {set: func(c *testCluster) { c.members[1].Self = true }, fails: true},
		"a zone is lacking":        {set: oneZone, zoneAware: true, fails: true},
		"zones do not count":       {set: oneZone, placements: 1},
	} {
		t.Run(name, func(t *testing.T) {
			c, ledger := newTestCluster(t, 4, 2), newTestLedger(4)
			r := c.d.replicas.(*replicatedIngester)
			r.transfer, r.ledger, r.zoneAware = c, ledger, tc.zoneAware
			tc.set(c)
			err := c.d.HandBack(t.Context(), "acme", []writeapi.Stream{stream})
			require.Zero(t, c.members[0].calls+c.members[3].calls)
			require.Len(t, ledger.known(), tc.placements)
			if tc.fails {
				require.ErrorIs(t, err, writeapi.ErrUnavailable)
				return
			}
			require.NoError(t, err)
			require.Len(t, c.members[1].lines, 1)
			require.Len(t, c.members[2].lines, 1)
		})
	}
}
