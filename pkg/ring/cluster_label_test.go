package ring

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestRenamedBucket restarts three members one after the other with the label of a renamed bucket. They always see each
// other, and a new fourth member finds them, also after a second change.
func TestRenamedBucket(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		directory := t.TempDir()
		start := func(i int, label string) *node {
			cfg := testConfig(n, i)
			cfg.MembersFile = filepath.Join(directory, cfg.ID)
			cfg.Gossip.Label, cfg.Gossip.LabelFromBucket = label, true
			return launch(t, cfg)
		}
		nodes := []*node{start(1, "logstore/a"), start(2, "logstore/a"), start(3, "logstore/a")}
		everybody := all("ACTIVE", "member-1", "member-2", "member-3")
		time.Sleep(time.Minute)
		for _, label := range []string{"logstore/b", "logstore/c"} {
			for i := range nodes {
				nodes[i].end()
				nodes[i] = start(i+1, label)
				time.Sleep(time.Minute)
				for _, node := range nodes {
					require.Equal(t, everybody, node.states(), node.log.String())
					require.Empty(t, node.GossipStatus().OtherLabels)
				}
			}
			own, other := nodes[0].Labels()
			require.Equal(t, []string{"logstore/a", label}, []string{own, other})
			if len(nodes) == 3 {
				nodes = append(nodes, start(4, label))
				everybody["member-4"] = "ACTIVE"
				time.Sleep(2 * time.Minute)
				for _, node := range nodes {
					require.Equal(t, everybody, node.states(), node.log.String())
					require.Empty(t, node.GossipStatus().OtherLabels)
				}
			}
		}
		endAll(nodes...)
	})
}

// TestForeignClusterAtKnownAddress starts a member of another cluster at the address of one that just died: its label is not
// taken for a new label of this cluster.
func TestForeignClusterAtKnownAddress(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		start := func(i int, id, label string) *node {
			cfg := testConfig(n, i)
			cfg.ID, cfg.Gossip.Label, cfg.Gossip.LabelFromBucket = id, label, true
			return launch(t, cfg)
		}
		first, second := start(1, "first", "logstore/a"), start(2, "second", "logstore/a")
		time.Sleep(time.Minute)
		second.kill(n)
		foreign := start(2, "foreign", "logstore/b")
		time.Sleep(time.Minute)
		require.NotContains(t, first.states(), "foreign")
		require.NotContains(t, foreign.states(), "first")
		require.Equal(t, "logstore/b", first.GossipStatus().OtherLabels[0].Label)
		endAll(first, foreign)
	})
}
