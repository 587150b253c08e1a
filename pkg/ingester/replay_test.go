package ingester

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/wal"
)

// TestPageIsCompleteWhenChunksHaveIt reads a chunk's part of a page while the replay is still assigning the other parts, as a
// flush does if the replay closes a chunk.
func TestPageIsCompleteWhenChunksHaveIt(t *testing.T) {
	n := build(t, testConfig(t.TempDir()), newMemStore(), nil)
	r := n.newReplayer()
	var streams []*stream
	w := &spill{}
	for k, name := range []string{"first", "second"} {
		in := app(name)
		s := newStream(uint64(k+1), n.streams.pinTenant("t"), in.Labels, in.Hash)
		n.streams.add(s, func() bool { return true })
		streams = append(streams, s)
		p := &memChunk{stream: s, id: s.id}
		p.appendSmall(writeapi.KindPlain, chunk.AppendEntry(nil, 1, []byte(name)), 1, 1, 1)
		p.position.append(1, 1)
		w.takeLocked(p)
	}
	record, err := pageEncoding.AppendCompress(appendPage(nil, w), w.data)
	require.NoError(t, err)
	at, err := n.logs.checkpoints.Append(record, wal.AnySegment)
	require.NoError(t, err)

	second := streams[1]
	second.mu.Lock() // the replay waits here
	done := make(chan error)
	go func() { done <- r.readPage(record[wal.HeaderSize+1:], at) }()
	var p *memChunk
	require.Eventually(t, func() bool {
		streams[0].mu.Lock()
		defer streams[0].mu.Unlock()
		p = streams[0].open
		return p != nil
	}, waitLong, waitShort)
	c, err := p.assemble(n.cfg.BlockSize)
	second.mu.Unlock()
	require.NoError(t, err)
	require.Equal(t, expect("t", app("first", wire.PushEntry{Timestamp: 1, Line: []byte("first")})), entriesOf(t, "t", c.Labels, c.Chunk))
	require.NoError(t, <-done)
	require.NoError(t, n.closeLogs())
}
