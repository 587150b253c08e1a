package ring

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestNewName kills members one after the other, and restarts each with its disk under another name: the former names are
// not listed as missing, and no stream moves.
func TestNewName(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		var cfgs []Config
		var nodes []*node
		for i := range 3 {
			cfg := testConfig(n, i+1)
			cfg.TokensFile, cfg.MembersFile = filepath.Join(t.TempDir(), "tokens"), filepath.Join(t.TempDir(), "members")
			cfgs, nodes = append(cfgs, cfg), append(nodes, launch(t, cfg))
		}
		time.Sleep(20 * time.Second)
		tokens := nodes[0].Self().Tokens
		for i, name := range []string{"a", "b", "c"} {
			nodes[i].kill(n)
			cfgs[i].ID = name
			if name == "b" { // this one has another address, too
				cfgs[i].Gossip.BindAddrs = []string{testHost(9)}
			}
			time.Sleep(time.Second)
			nodes[i] = launch(t, cfgs[i])
			time.Sleep(5 * time.Second)
		}
		// Gossip may miss a member, which then learns the name by push and pull. A former name would stay for longer.
		converged := 2 * cfgs[0].Gossip.PushPullInterval
		require.Less(t, 2*converged, cfgs[0].ForgetAfter)
		time.Sleep(converged)
		for _, node := range nodes {
			require.Equal(t, all("ACTIVE", "a", "b", "c"), node.states(), node.log.String())
		}
		require.Equal(t, tokens, nodes[0].Self().Tokens)

		// All at once, so that no running member has seen the others' new names.
		for i := range nodes {
			nodes[i].kill(n)
			cfgs[i].ID += "2"
		}
		for i := range nodes {
			nodes[i] = launch(t, cfgs[i])
		}
		time.Sleep(converged)
		for _, node := range nodes {
			require.Equal(t, all("ACTIVE", "a2", "b2", "c2"), node.states(), node.log.String())
		}
		require.Equal(t, tokens, nodes[0].Self().Tokens)
		endAll(nodes...)
	})
}

// TestCopiedDisk starts a member with a copy of another's disk: both stay members.
func TestCopiedDisk(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		cfg := testConfig(n, 1)
		cfg.TokensFile = filepath.Join(t.TempDir(), "tokens")
		first := launch(t, cfg)
		time.Sleep(20 * time.Second)
		file, err := os.ReadFile(cfg.TokensFile)
		require.NoError(t, err)
		copied := testConfig(n, 2)
		copied.TokensFile = filepath.Join(t.TempDir(), "tokens")
		require.NoError(t, os.WriteFile(copied.TokensFile, file, 0o600))
		second := launch(t, copied)
		time.Sleep(2 * time.Minute)
		for _, node := range []*node{first, second} {
			require.Equal(t, all("ACTIVE", "member-1", "member-2"), node.states(), node.log.String())
		}
		require.NotEqual(t, first.Self().Tokens, second.Self().Tokens)
		endAll(first, second)
	})
}

// TestToldOfMissing has a new member learn of a dead one from a member that only knows it from its last run. Its last
// heartbeat is unknown, so it is remembered for as long as any other.
func TestToldOfMissing(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		cfg := testConfig(n, 1)
		cfg.MembersFile = filepath.Join(t.TempDir(), "members")
		first, dead := launch(t, cfg), launch(t, testConfig(n, 2))
		time.Sleep(20 * time.Second)
		dead.kill(n)
		first.kill(n)
		first = launch(t, cfg)
		time.Sleep(20 * time.Second)
		newcomer := launch(t, testConfig(n, 3))
		time.Sleep(2 * time.Minute)
		for _, node := range []*node{first, newcomer} {
			require.Equal(t, map[string]string{"member-1": "ACTIVE", "member-2": "UNHEALTHY", "member-3": "ACTIVE"}, node.states(), node.log.String())
			require.Less(t, time.Since(node.Members()[1].Heartbeat), time.Hour)
			require.NotContains(t, node.log.String(), "last_heartbeat=4")
		}
		time.Sleep(5 * time.Minute)
		require.Equal(t, all("ACTIVE", "member-1", "member-3"), newcomer.states(), newcomer.log.String())
		endAll(first, newcomer)
	})
}

// TestStayListed stops a member with entries that others may not have: they list it as UNHEALTHY until it returns.
func TestStayListed(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		nodes := []*node{launch(t, testConfig(n, 1)), launch(t, testConfig(n, 2))}
		time.Sleep(20 * time.Second)
		nodes[1].StayListed()
		nodes[1].end()
		time.Sleep(10 * time.Second)
		require.Equal(t, map[string]string{"member-1": "ACTIVE", "member-2": "UNHEALTHY"}, nodes[0].states(), nodes[0].log.String())
		nodes[1] = launch(t, testConfig(n, 2))
		time.Sleep(10 * time.Second)
		require.Equal(t, all("ACTIVE", "member-1", "member-2"), nodes[0].states())
		endAll(nodes...)
	})
}

// TestRenamedMemberOwnsItsTokens has the tombstone of the former name beside the member, with the same tokens.
func TestRenamedMemberOwnsItsTokens(t *testing.T) {
	for _, former := range []string{"a", "z"} {
		tokens := []uint32{1, 2}
		renamed := Member{ID: "m", State: Active, Healthy: true, Tokens: tokens}
		v := newSnapshot([]Member{renamed}, []Member{{ID: former, State: Left, Tokens: tokens}}, snapshotConfig{factor: 1})
		require.Equal(t, []Member{renamed}, v.replicas(nil, 7), former)
	}
}
