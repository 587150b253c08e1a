package ring

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestOtherLabel starts two members with one label and one with another: each side reports the other's label.
func TestOtherLabel(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		var nodes []*node
		for i, label := range []string{"logstore/logs", "logstore/logs", "logstore/renamed"} {
			cfg := testConfig(n, i+1)
			cfg.Gossip.Label = label
			nodes = append(nodes, launch(t, cfg))
		}
		time.Sleep(time.Minute)
		require.Equal(t, all("ACTIVE", "member-1", "member-2"), nodes[0].states())
		require.Equal(t, all("ACTIVE", "member-3"), nodes[2].states())
		require.Equal(t, "logstore/renamed", nodes[0].GossipStatus().OtherLabels[0].Label)
		require.Equal(t, "logstore/logs", nodes[2].GossipStatus().OtherLabels[0].Label)
		require.Contains(t, nodes[0].log.String(), "other_label=logstore/renamed")
		nodes[2].end()
		time.Sleep(2 * labelMemory)
		require.Empty(t, nodes[0].GossipStatus().OtherLabels)
		endAll(nodes[:2]...)
	})
}
