package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestReplicaChunksOnce pushes from several clients through all members, and checks that the two replicas of a stream
// have the same chunks, so that the bucket has most of them once. Open chunks are flushed at the same time at the end,
// and count, too. If a member is slow, as all are on a busy machine, some pushes go to a third one, whose chunks
// differ. So the test does not run in parallel with others.
func TestReplicaChunksOnce(t *testing.T) {
	args := append([]string{"-ingester.chunks-block-size=64KB", "-ingester.chunk-target-size=128KB"}, harness.Unlimited...)
	lines, pause := 200_000, 5*time.Millisecond
	const streams = 2
	if harness.Soak() {
		args, lines = harness.Unlimited, 2_000_000
	}
	load := harness.Bodies(harness.FaultClients, lines, harness.Shape{Streams: streams, Lines: 60})
	c := harness.NewCluster(t, 3, args...)
	c.PushAll(load, pause)
	f := c.ChunkFigures()
	t.Logf("%.0f chunks of two members in %d objects of %d bytes, %.0f were found written, %.0f pushes were hedged: %.0f %% once",
		f.Flushed, f.Objects, f.Bytes, f.Skipped, f.Hedged, 100*f.Once())
	// A hedged push creates a chunk of each of its streams on the third member, and may arrive late on the slow one.
	require.LessOrEqual(t, float64(f.Objects), 0.6*f.Flushed+2*streams*f.Hedged)
	// The same holds for skip indexes of blocks. A hedged push creates blocks that only one member has.
	require.InDelta(t, f.Described, f.Undescribed, 0.1*f.Described+2*streams*f.Hedged)
	if !harness.Soak() {
		return
	}
	one := harness.NewCluster(t, 1, args...)
	one.PushAll(load, 0)
	single := one.ChunkFigures()
	t.Logf("one member: %.0f chunks in %d objects of %d bytes: %.2f times as many bytes for two copies", single.Flushed, single.Objects, single.Bytes,
		float64(f.Bytes)/float64(single.Bytes))
	off := harness.NewCluster(t, 3, append([]string{"-ingester.sync-period=0s"}, args...)...)
	off.PushAll(load, pause)
	f = off.ChunkFigures()
	t.Logf("without sync_period: %.0f chunks in %d objects of %d bytes: %.0f %% once", f.Flushed, f.Objects, f.Bytes, 100*f.Once())
}
