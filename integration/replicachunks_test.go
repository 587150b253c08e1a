package integration

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// chunkFigures are numbers of chunks and blocks, from the metrics of the members and the bucket.
type chunkFigures struct {
	// flushed counts chunks that members flushed, skipped those of them that were not uploaded because the object
	// existed.
	flushed, skipped float64
	objects          int
	bytes            int64
	// hedged counts pushes that were also sent to a third member because one was slow.
	hedged float64
	// described counts blocks for which a member built the skip index when it sealed them, undescribed those that it
	// left to another member.
	described, undescribed float64
}

// once returns the share of chunks that the bucket has once, if each is on two members.
func (f chunkFigures) once() float64 { return 2 * (f.flushed - float64(f.objects)) / f.flushed }

// chunkFigures flushes all members and returns the numbers.
func (c *Cluster) chunkFigures() chunkFigures {
	c.t.Helper()
	c.flush()
	require.Eventually(c.t, func() bool { return c.metric("loki_ingester_memory_chunks") == 0 }, time.Minute, 100*time.Millisecond)
	f := chunkFigures{
		flushed: c.metric("loki_ingester_chunks_flushed_total"), skipped: c.metric("logstore_store_duplicate_chunks_total"),
		hedged:    c.metric("logstore_distributor_hedged_writes_total"),
		described: c.metric("logstore_ingester_skipindex_blocks_built_total"), undescribed: c.metric("logstore_ingester_skipindex_blocks_skipped_total"),
	}
	require.NoError(c.t, filepath.WalkDir(filepath.Join(c.S3.Directory("loki-chunks"), "fake"), func(_ string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		f.objects++
		f.bytes += info.Size()
		return err
	}))
	return f
}

// TestReplicaChunksOnce pushes from several clients through all members, and checks that the two replicas of a stream
// have the same chunks, so that the bucket has most of them once. Open chunks are flushed at the same time at the end,
// and count, too. If a member is slow, as all are on a busy machine, some pushes go to a third one, whose chunks
// differ. So the test does not run in parallel with others.
func TestReplicaChunksOnce(t *testing.T) {
	args := append([]string{"-ingester.chunks-block-size=64KB", "-ingester.chunk-target-size=128KB"}, unlimited...)
	lines, pause := 200_000, 5*time.Millisecond
	const streams = 2
	if soak() {
		args, lines = unlimited, 2_000_000
	}
	load := bodies(faultClients, lines, shape{streams: streams, lines: 60})
	c := NewCluster(t, 3, args...)
	c.pushAll(load, pause)
	f := c.chunkFigures()
	t.Logf("%.0f chunks of two members in %d objects of %d bytes, %.0f were found written, %.0f pushes were hedged: %.0f %% once",
		f.flushed, f.objects, f.bytes, f.skipped, f.hedged, 100*f.once())
	// A hedged push creates a chunk of each of its streams on the third member, and may arrive late on the slow one.
	require.LessOrEqual(t, float64(f.objects), 0.6*f.flushed+2*streams*f.hedged)
	// The same holds for skip indexes of blocks. A hedged push creates blocks that only one member has.
	require.InDelta(t, f.described, f.undescribed, 0.1*f.described+2*streams*f.hedged)
	if !soak() {
		return
	}
	one := NewCluster(t, 1, args...)
	one.pushAll(load, 0)
	single := one.chunkFigures()
	t.Logf("one member: %.0f chunks in %d objects of %d bytes: %.2f times as many bytes for two copies", single.flushed, single.objects, single.bytes,
		float64(f.bytes)/float64(single.bytes))
	off := NewCluster(t, 3, append([]string{"-ingester.sync-period=0s"}, args...)...)
	off.pushAll(load, pause)
	f = off.chunkFigures()
	t.Logf("without sync_period: %.0f chunks in %d objects of %d bytes: %.0f %% once", f.flushed, f.objects, f.bytes, 100*f.once())
}
