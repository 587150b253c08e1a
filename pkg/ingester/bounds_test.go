package ingester

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/monotime/monotimetest"
)

func TestChunksAreIdleByTheMonotonicClock(t *testing.T) {
	cfg := testConfig(t.TempDir())
	cfg.ChunkIdle = 30 * time.Minute
	n := start(t, cfg, newMemStore(), nil)
	defer n.end()
	n.push("t", app("a", at(1, "x")))
	isOpen := func() (open bool) {
		n.streams.eachChunk(func(p *memChunk) { open = open || p.state == chunkOpen })
		return open
	}
	n.flusher.flushDue(monotimetest.Stepped(time.Now(), 8*time.Hour))
	require.True(t, isOpen())
	n.flusher.flushDue(monotimetest.Stepped(time.Now().Add(cfg.ChunkIdle+time.Second), -8*time.Hour))
	require.False(t, isOpen())
}

func TestLongLabelsCountAsMemory(t *testing.T) {
	n := start(t, testConfig(t.TempDir()), newMemStore(), nil)
	defer n.end()
	n.push("t", app(strings.Repeat("a", 30_000), at(1, "x")))
	require.Greater(t, n.memory.used.Load(), int64(30_000))

	n.push("t", app("short", at(1, "x")))
	require.NoError(t, n.FlushWait(t.Context()))
	n.streams.removeLongLabels()
	require.Len(t, n.streams.tenant("t").index.all, 1, "what is not counted any more is not kept")
}

func TestTenantsWithoutStreamsAreRemoved(t *testing.T) {
	n := start(t, testConfig(t.TempDir()), newMemStore(), nil)
	defer n.end()
	n.push("gone", app("a", at(1, "x")))
	require.NoError(t, n.FlushWait(t.Context()))
	n.push("kept", app("a", at(1, "x")))
	pushing := n.streams.pinTenant("pushing")
	defer pushing.unpin()
	n.flusher.flushDue(time.Now())
	require.Nil(t, n.streams.tenant("gone"))
	require.NotNil(t, n.streams.tenant("kept"))
	require.Same(t, pushing, n.streams.tenant("pushing"))
}
