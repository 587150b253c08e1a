package ring

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/secretproof"
)

var clusterKeys = secretproof.Keys{Secret: "s3cret"}

func keyedConfig(n *fakeNetwork, number int, roles Roles, keys secretproof.Keys) Config {
	cfg := testConfig(n, number)
	cfg.Roles, cfg.Keys, cfg.Build = roles, keys, "1.0"
	return cfg
}

func TestStrangersStayOutside(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		long := keyedConfig(n, 3, Read, clusterKeys)
		long.Zone = strings.Repeat("z", 500) // The metadata have no room for it, but keep the proof.
		members := []*node{
			launch(t, keyedConfig(n, 1, 0, clusterKeys)), launch(t, keyedConfig(n, 2, 0, clusterKeys)), launch(t, long),
		}
		launch(t, keyedConfig(n, 4, 0, secretproof.Keys{}))
		launch(t, keyedConfig(n, 5, 0, secretproof.Keys{Secret: "wrong"}))
		launch(t, keyedConfig(n, 6, Read|Backend, secretproof.Keys{}))
		time.Sleep(2 * time.Minute)
		for _, m := range members {
			require.Equal(t, all("ACTIVE", "member-1", "member-2"), m.states())
			require.Equal(t, []string{"member-3"}, idsOf(m.Tokenless()))
			require.Equal(t, []string{"member-1", "member-2"}, idsOf(m.JobRunners()))
			require.Equal(t, "1.0", m.Members()[0].Version)
			require.Equal(t, 3, strings.Count(m.log.String(), "has not proved the cluster secret"))
		}
	})
}

func TestProofIsBoundToItsProcess(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		a, b := launch(t, keyedConfig(n, 1, 0, clusterKeys)), launch(t, keyedConfig(n, 2, 0, clusterKeys))
		time.Sleep(time.Minute)
		b.mu.Lock()
		genuine := b.self
		b.mu.Unlock()
		for _, change := range []func(*memberEntry){
			func(e *memberEntry) { e.ID = "stranger" },
			func(e *memberEntry) { e.Body.Addr = "10.0.9.9:9095" },
			func(e *memberEntry) { e.Body.Incarnation++ },
		} {
			e := genuine
			e.Body.Version++
			change(&e)
			require.Empty(t, a.receive([]memberEntry{e}))
		}
		genuine.Body.Version++
		require.Len(t, a.receive([]memberEntry{genuine}), 1)
	})
}

func TestStrangerTakesNoName(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		a := launch(t, keyedConfig(n, 1, 0, clusterKeys))
		namesake := keyedConfig(n, 3, 0, secretproof.Keys{})
		namesake.ID = "member-2"
		launch(t, namesake)
		time.Sleep(time.Minute)
		b := launch(t, keyedConfig(n, 2, 0, clusterKeys))
		time.Sleep(time.Minute)
		require.NoError(t, b.Ready())
		require.Equal(t, all("ACTIVE", "member-1", "member-2"), a.states())
		require.Equal(t, b.Self().Addr, a.Members()[1].Addr)
	})
}

func TestRotationKeepsTheRingWhole(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		nodes := make([]*node, 3)
		for _, keys := range []secretproof.Keys{{Secret: "a"}, {Secret: "b", OldSecret: "a"}, {Secret: "b"}} {
			for i, roles := range []Roles{0, 0, Read} {
				if nodes[i] != nil {
					nodes[i].end()
				}
				nodes[i] = launch(t, keyedConfig(n, i+1, roles, keys))
				time.Sleep(time.Minute)
				if nodes[2] == nil {
					continue
				}
				for _, m := range nodes {
					require.Equal(t, all("ACTIVE", "member-1", "member-2"), m.states())
					require.Len(t, m.Tokenless(), 1)
				}
			}
		}
	})
}

func TestMembersFileAdmitsNobody(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		launch(t, keyedConfig(n, 2, 0, secretproof.Keys{}))
		cfg := keyedConfig(n, 1, 0, secretproof.Keys{})
		cfg.MembersFile = filepath.Join(t.TempDir(), "members")
		m := launch(t, cfg)
		time.Sleep(time.Minute)
		require.Len(t, m.Members(), 2)
		m.end()

		cfg.Keys = clusterKeys
		m = launch(t, cfg)
		for range 100 {
			for _, member := range m.Members() {
				require.True(t, member.Self || !member.Healthy, "it trusts %s for being in its file", member.ID)
			}
			time.Sleep(tick / 10)
		}
		time.Sleep(time.Minute)
		require.Equal(t, all("ACTIVE", "member-1"), m.states())
		require.Equal(t, 1, strings.Count(m.log.String(), "has not proved the cluster secret"))
	})
}

// Queries must warn of its lines, and delete requests must wait for it.
func TestUnprovedMemberThatIsDownStaysMissing(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		cfg := keyedConfig(n, 1, 0, secretproof.Keys{})
		cfg.MembersFile = filepath.Join(t.TempDir(), "members")
		m, down := launch(t, cfg), launch(t, keyedConfig(n, 2, 0, secretproof.Keys{}))
		time.Sleep(time.Minute)
		m.end()
		down.end()

		cfg.Keys = clusterKeys
		m = launch(t, cfg)
		time.Sleep(2 * time.Minute)
		require.Len(t, m.Members(), 2)
		require.False(t, m.Members()[1].Healthy)
		require.NoError(t, m.Forget("member-2"))
	})
}

func TestOnlyAMemberRemovesADeadMember(t *testing.T) {
	rotated := secretproof.Keys{Secret: "rotated"}
	both := secretproof.Keys{Secret: rotated.Secret, OldSecret: clusterKeys.Secret}
	for name, c := range map[string]struct {
		remover, other secretproof.Keys
		isRemoved      bool
	}{
		"same secret":     {remover: clusterKeys, other: clusterKeys, isRemoved: true},
		"rotated secret":  {remover: rotated, other: rotated, isRemoved: true},
		"during rotation": {remover: both, other: rotated, isRemoved: true},
		"former secret":   {remover: clusterKeys, other: rotated},
		"wrong secret":    {remover: rotated, other: clusterKeys},
		"no secret":       {other: clusterKeys},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, n *fakeNetwork) {
				dir := t.TempDir()
				start := func(number int, keys secretproof.Keys) *node {
					cfg := keyedConfig(n, number, 0, keys)
					cfg.MembersFile = filepath.Join(dir, cfg.ID)
					cfg.Unregister, cfg.ForgetAfter = false, 0
					return launch(t, cfg)
				}
				before := []*node{start(1, clusterKeys), start(2, clusterKeys), start(3, clusterKeys)}
				time.Sleep(time.Minute)
				for _, m := range slices.Backward(before) {
					m.end()
				}
				remover, other := start(1, c.remover), start(2, c.other)
				time.Sleep(2 * time.Minute)
				require.Contains(t, idsOf(other.Members()), "member-3")

				require.NoError(t, remover.Forget("member-3"))
				time.Sleep(time.Minute)
				require.Equal(t, !c.isRemoved, slices.Contains(idsOf(other.Members()), "member-3"))
			})
		})
	}
}

func TestProofOfARemovalListsNobody(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		m := launch(t, keyedConfig(n, 1, 0, clusterKeys))
		e := memberEntry{ID: "ousted", Body: memberDesc{Version: uint64(time.Now().UnixMilli()), State: Active}}
		e.Body.Build = m.withRemovalProof(e.process(), "1.0")
		require.Empty(t, m.receive([]memberEntry{e}))
		e.Body.State = Left
		require.Len(t, m.receive([]memberEntry{e}), 1)
	})
}
