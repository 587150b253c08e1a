package ingester

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/writeapi"
)

// silentPeers makes an ingester a replica. It is never called, because nothing is flushed.
type silentPeers struct{ Replicas }

func (silentPeers) Owns(string, uint64) bool { return true }

func startReplica(t *testing.T, dir string) *node {
	n := build(t, testConfig(dir), newMemStore(), nil)
	n.flusher.peers.replicas = silentPeers{}
	n.run()
	require.Eventually(t, func() bool { return n.Ready() == nil }, waitLong, waitShort)
	return n
}

func (n *node) spillAll() {
	require.NoError(n.t, n.spiller.spillChunks(n.t.Context(), func(*memChunk) bool { return true }))
}

func (n *node) digest() logql.Digest { return n.chunks()[0].(*chunkView).Digest() }

func TestDigestsAreEqualForTheSameEntries(t *testing.T) {
	first, second := app("a", at(1, "one", "pod", "web-1")), app("a", at(2, "two"))
	digestOf := func(spill bool, pushes ...writeapi.Stream) logql.Digest {
		n := startReplica(t, "")
		defer n.end()
		for _, pushed := range pushes {
			if n.push("t", pushed); spill {
				n.spillAll()
			}
		}
		return n.digest()
	}
	want := digestOf(false, first, second)
	require.NotZero(t, want)
	require.Equal(t, want, digestOf(true, second, first), "another order, and in pages")
	require.Equal(t, want, digestOf(false, app("a", first.Entries[0], second.Entries[0])), "in one batch")

	for name, pushes := range map[string][]writeapi.Stream{
		"a batch is missing": {first},
		"other metadata":     {app("a", at(1, "one", "pod", "web-2")), second},
		"another timestamp":  {first, app("a", at(3, "two"))},
		"another stream":     {app("b", first.Entries...), app("b", second.Entries...)},
	} {
		require.NotEqual(t, want, digestOf(false, pushes...), name)
	}
}

// TestDigestsAfterAReplay requires that a digest covers the entries of pushes, pages and checkpoints.
func TestDigestsAfterAReplay(t *testing.T) {
	dir := t.TempDir()
	n := startReplica(t, dir)
	n.push("t", app("a", at(1, "one")))
	want := n.digest()
	n.end()

	n = startReplica(t, dir)
	require.Equal(t, want, n.digest())
	n.spillAll()
	n.end()

	n = startReplica(t, dir)
	require.Equal(t, want, n.digest(), "from a page")
	n.push("t", app("a", at(2, strings.Repeat("two ", n.cfg.BlockSize/8), "pod", "web-1"), at(3, "three")))
	want = n.digest()
	n.truncator.checkpoint(t.Context(), n.logs.data.Cut())
	n.end()

	n = startReplica(t, dir)
	defer n.end()
	require.True(t, n.chunks()[0].(*chunkView).p.position.replayed)
	require.Equal(t, want, n.digest(), "from a checkpoint")
}

// TestReplicasAssembleOnlyWhatIsWanted has replicas that spill at different times. Their blocks have the same IDs.
func TestReplicasAssembleOnlyWhatIsWanted(t *testing.T) {
	var indexes []logql.ReplicaIndex
	for _, spillEvery := range []int{3, 7} {
		n := startReplica(t, "")
		defer n.end()
		for k := range 20 {
			n.push("t", app("a", at(int64(k), fmt.Sprint("line ", k), "n", fmt.Sprint(k))))
			if k%spillEvery == 0 {
				n.spillAll()
			}
		}
		ctx := tenant.Inject(t.Context(), "t")
		all := n.chunks()[0].(*chunkView)
		wanted := model.Interval{Start: all.first + 11, End: all.first + 16}
		streams, err := n.Select(ctx, logql.Selection{Interval: wanted})
		require.NoError(t, err)
		index, err := streams[0].Chunks[0].Replica().ReplicaIndex(ctx)
		require.NoError(t, err)
		require.Len(t, index.Blocks(), 1)
		require.Equal(t, 5, index.Blocks()[0].Entries)
		indexes = append(indexes, index)
	}
	require.Equal(t, indexes[0].ID(0), indexes[1].ID(0))
}

// TestDigestAfterADamagedPage requires that a chunk which has lost a page no longer passes for its intact replicas.
func TestDigestAfterADamagedPage(t *testing.T) {
	n := startReplica(t, "")
	defer n.end()
	n.push("t", app("a", at(1, "lost")))
	n.spillAll()
	kept := app("a", at(2, "kept"))
	n.push("t", kept)
	p, intact := n.chunks()[0].(*chunkView).p, n.digest()
	require.NotZero(t, intact)
	require.NoError(t, n.flusher.dropDamaged(p))
	require.Equal(t, intact, n.digest(), "no page is damaged yet")

	frames := p.fragments[0].section.memory // Without a log, pages stay in memory.
	frames[len(frames)-1] ^= 1
	require.NoError(t, n.flusher.dropDamaged(p))
	require.Equal(t, expect("t", kept), inMemory(t, n.Ingester, "t"))
	require.Zero(t, n.digest())
}
