package ring

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

// TestMembersFile restarts a member while it is partitioned from the others: it lists them as UNHEALTHY, and as ACTIVE as soon
// as it reaches them again.
func TestMembersFile(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		split := false
		n.cut = func(a, b string) bool { return split && (a == testHost(1)) != (b == testHost(1)) }
		cfg := testConfig(n, 1)
		cfg.MembersFile = filepath.Join(t.TempDir(), "members")
		nodes := []*node{launch(t, cfg), launch(t, testConfig(n, 2)), launch(t, testConfig(n, 3))}
		time.Sleep(20 * time.Second)
		n.mu.Lock()
		split = true
		n.mu.Unlock()
		time.Sleep(20 * time.Second)
		missing := map[string]string{"member-1": "ACTIVE", "member-2": "UNHEALTHY", "member-3": "UNHEALTHY"}
		require.Equal(t, missing, nodes[0].states())
		nodes[0].kill(n)
		addr := nodes[1].Self().Addr
		nodes[0] = launch(t, cfg)
		require.Contains(t, nodes[0].states(), "member-2", "it knows of them from the first moment on")
		time.Sleep(10 * time.Minute)
		require.Equal(t, missing, nodes[0].states())
		require.Equal(t, addr, nodes[0].Members()[1].Addr)
		n.mu.Lock()
		split = false
		n.mu.Unlock()
		time.Sleep(45 * time.Second)
		for _, node := range nodes {
			require.Equal(t, all("ACTIVE", "member-1", "member-2", "member-3"), node.states(), node.log.String())
		}

		// Members that have left are not listed as missing.
		nodes[2].end()
		time.Sleep(10 * time.Second)
		nodes[0].end()
		nodes[0] = launch(t, cfg)
		time.Sleep(10 * time.Second)
		require.Equal(t, all("ACTIVE", "member-1", "member-2"), nodes[0].states())
		members, err := os.ReadFile(cfg.MembersFile)
		require.NoError(t, err)
		endAll(nodes...)
		require.NoError(t, os.WriteFile(cfg.MembersFile, members, 0o644))

		// A member that an operator has forgotten is not listed as missing after the next start.
		alone := launch(t, cfg)
		time.Sleep(10 * time.Second)
		require.Equal(t, map[string]string{"member-1": "ACTIVE", "member-2": "UNHEALTHY"}, alone.states())
		require.NoError(t, alone.Forget("member-2"))
		time.Sleep(5 * time.Second)
		alone.kill(n)
		require.Len(t, (&node{Ring: newRing(t, cfg)}).states(), 1)
		require.NoError(t, os.WriteFile(cfg.MembersFile, members, 0o644))

		// The file does not apply with other join_members, and a damaged file does not prevent a start.
		other := cfg
		gossip := *cfg.Gossip
		gossip.Join = gossip.Join[:1]
		other.Gossip = &gossip
		require.Equal(t, all("PENDING", "member-1"), (&node{Ring: newRing(t, other)}).states())
		require.Len(t, (&node{Ring: newRing(t, cfg)}).states(), 2)
		require.NoError(t, os.WriteFile(cfg.MembersFile, []byte("{"), 0o644))
		require.Len(t, (&node{Ring: newRing(t, cfg)}).states(), 1)
	})
}

func newRing(t *testing.T, cfg Config) *Ring {
	r, err := New(cfg, Deps{})
	require.NoError(t, err)
	return r
}

// TestForgetHolder has two members die, one of which may have lines that no other has: it is remembered for longer.
func TestForgetHolder(t *testing.T) {
	testshort.Skip(t)
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		var nodes []*node
		for i := range 4 {
			cfg := testConfig(n, i+1)
			cfg.ForgetHolderAfter = time.Hour
			nodes = append(nodes, launch(t, cfg))
		}
		time.Sleep(20 * time.Second)
		holder := nodes[0].Self().Addr
		for _, node := range nodes[2:] {
			node.mu.Lock()
			node.holds = func(addr string) bool { return addr == holder }
			node.mu.Unlock()
		}
		nodes[0].kill(n)
		nodes[1].kill(n)
		time.Sleep(10 * time.Minute)
		require.Equal(t, map[string]string{"member-1": "UNHEALTHY", "member-3": "ACTIVE", "member-4": "ACTIVE"}, nodes[2].states())
		time.Sleep(time.Hour)
		require.Equal(t, all("ACTIVE", "member-3", "member-4"), nodes[2].states())
		endAll(nodes[2:]...)
	})
}

// The first format stays readable, and is still written. TestGolden checks the bytes of the state.
func TestMembersFileFormat(t *testing.T) {
	cfg := testConfig(nil, 1)
	cfg.MembersFile = filepath.Join(t.TempDir(), "members")
	cfg.Gossip.Label, cfg.Gossip.Join = "logstore/test", []string{"loki-1", "loki-2"}
	state, err := encodeState([]memberEntry{{ID: goldenEntries[0].ID, Body: goldenEntries[0].Body}}, false)
	require.NoError(t, err)
	text := `{"label":"logstore/test","join":["loki-1","loki-2"],"state":"` + base64.StdEncoding.EncodeToString(state) + `"}`
	require.NoError(t, os.WriteFile(cfg.MembersFile, []byte(text), 0o600))
	r := newRing(t, cfg)
	require.Contains(t, r.state, "loki-1")
	r.savedMembers = nil
	r.saveMembers()
	written, err := os.ReadFile(cfg.MembersFile)
	require.NoError(t, err)
	require.Equal(t, text, string(written))
}

// A restarted member assumes that its peers are unhealthy until it hears from them. Only a peer that is down deserves a
// warning.
func TestWarningsAfterRestart(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		cfg := testConfig(n, 1)
		cfg.MembersFile = filepath.Join(t.TempDir(), "members")
		first, second, third := launch(t, cfg), launch(t, testConfig(n, 2)), launch(t, testConfig(n, 3))
		time.Sleep(20 * time.Second)
		first.end()
		first = launch(t, cfg)
		time.Sleep(20 * time.Second)
		require.Equal(t, all("ACTIVE", "member-1", "member-2", "member-3"), first.states())
		require.NotRegexp(t, `WARN.*member=`, first.log.String())

		third.kill(n)
		time.Sleep(30 * time.Second)
		require.Regexp(t, `WARN.*member=member-3 healthy=false`, first.log.String())
		third = launch(t, testConfig(n, 3))
		time.Sleep(20 * time.Second)
		require.Regexp(t, `WARN.*member=member-3 healthy=true`, first.log.String())

		first.end()
		third.kill(n)
		first = launch(t, cfg)
		time.Sleep(30 * time.Second)
		require.Regexp(t, `WARN.*member=member-3 healthy=false`, first.log.String())
		require.NotRegexp(t, `WARN.*member=member-2`, first.log.String())

		// No peer can tell it that the others are down.
		first.end()
		second.kill(n)
		first = launch(t, cfg)
		time.Sleep(time.Minute)
		require.Regexp(t, `WARN.*member=member-2 .*healthy=false`, first.log.String())
		first.end()
	})
}
