package ring

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func launchAs(t *testing.T, n *fakeNetwork, number int, roles Roles) *node {
	cfg := testConfig(n, number)
	cfg.Roles = roles
	return launch(t, cfg)
}

func idsOf(members []Member) (ids []string) {
	for i := range members {
		ids = append(ids, members[i].ID)
	}
	return ids
}

func TestReaderComesAndGoesWithoutTrace(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		reader := launchAs(t, n, 3, Read)
		time.Sleep(20 * time.Second)
		require.ErrorIs(t, reader.Ready(), errNoWriter)

		a, b := launchAs(t, n, 1, 0), launchAs(t, n, 2, Write)
		time.Sleep(40 * time.Second)
		require.NoError(t, reader.Ready())
		require.Empty(t, reader.Self().Tokens)
		for _, node := range []*node{a, b, reader} {
			require.Equal(t, all("ACTIVE", "member-1", "member-2"), node.states())
			require.Equal(t, []string{"member-3"}, idsOf(node.Tokenless()))
			require.Equal(t, reader.Self().Addr, node.Tokenless()[0].Addr)
		}

		before := a.Ownership()
		reader.kill(n)
		time.Sleep(15 * time.Second)
		require.Empty(t, a.Tokenless())
		require.Equal(t, before, a.Ownership())
		require.Len(t, a.GossipStatus().Entries, 2, "earlier releases see these entries")
		endAll(a, b)
	})
}

func TestJobsRunOnBackends(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		nodes := []*node{
			launchAs(t, n, 1, Write), launchAs(t, n, 2, Read), launchAs(t, n, 3, Backend), launchAs(t, n, 4, 0),
		}
		time.Sleep(30 * time.Second)
		jobs := map[string]int{}
		for i := range 100 {
			owners := 0
			for _, node := range nodes {
				if node.OwnsShard("tenant", string(rune('a'+i)), 0) {
					jobs[node.Self().ID]++
					owners++
				}
			}
			require.Equal(t, 1, owners)
		}
		require.Equal(t, 100, jobs["member-3"]+jobs["member-4"])
		require.InDelta(t, 50, jobs["member-3"], 25)
		endAll(nodes...)
	})
}

// Host names are the default IDs, so a reader may have the ID of a writer. It must still read that writer.
func TestReaderWithTheIDOfAWriter(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		writer := launchAs(t, n, 1, Write)
		cfg := testConfig(n, 2)
		cfg.ID, cfg.Roles = "member-1", Read
		reader := launch(t, cfg)
		time.Sleep(30 * time.Second)
		members := reader.Readable(nil)
		require.Len(t, members, 1)
		require.False(t, members[0].Self)
		require.Equal(t, writer.Self().Addr, members[0].Addr)
		endAll(writer, reader)
	})
}

// A writer that reaches only a reader may be the one that is cut off.
func TestReaderIsNoReasonToForgetWriters(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		a, b, reader := launchAs(t, n, 1, 0), launchAs(t, n, 2, 0), launchAs(t, n, 3, Read)
		time.Sleep(30 * time.Second)
		b.kill(n)
		time.Sleep(6 * time.Minute)
		require.Equal(t, map[string]string{"member-1": "ACTIVE", "member-2": "UNHEALTHY"}, reader.states())
		endAll(a, reader)
	})
}

func TestParseMetaOfDamagedBytes(t *testing.T) {
	meta := appendMeta(&memberEntry{ID: "r", Body: memberDesc{Addr: "127.0.0.1:1", Zone: "z"}}, Read)
	require.Equal(t, Member{ID: "r", Addr: "127.0.0.1:1", Zone: "z", Roles: Read}, parseMeta(meta))
	for n := range len(meta) {
		require.Equal(t, Member{}, parseMeta(meta[:n]))
	}
}
