package ingester

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/wal"
)

// countingSource counts the reads at each offset.
type countingSource struct {
	wal.ReadOnlyFile
	reads map[int64]int
}

func (c *countingSource) ReadAt(b []byte, offset int64) (int, error) {
	c.reads[offset]++
	return c.ReadOnlyFile.ReadAt(b, offset)
}

// TestGather reads the pages of many streams: each is read once, and each chunk gets the same entries as if it was read alone.
func TestGather(t *testing.T) {
	t.Parallel()
	n := start(t, manyConfig(t.TempDir()), newMemStore(), nil)
	defer n.end()
	pushMany(n, 500, 0, 12)
	n.spilling.Lock() // no more pages are written
	defer n.spilling.Unlock()

	var chunks []*memChunk
	pages := map[*spillPage]bool{}
	files := map[*segmentFile]*countingSource{}
	fragments := 0
	n.eachChunk(func(p *memChunk) {
		if len(p.fragments) == 0 {
			return
		}
		chunks = append(chunks, p)
		for _, f := range p.fragments {
			fragments++
			pages[f.page] = true
			if file := f.page.file; files[file] == nil {
				files[file] = &countingSource{ReadOnlyFile: file.ReadOnlyFile, reads: map[int64]int{}}
				file.ReadOnlyFile = files[file]
			}
		}
	})
	require.Greater(t, len(pages), 1)
	require.Greater(t, fragments, 4*len(pages))

	n.flushes.unspills <- struct{}{}
	g := &unspillJob{}
	n.unspill(&pageReader{}, g, chunks)
	require.EqualValues(t, len(chunks), g.left.Load())
	for _, file := range files {
		for offset, reads := range file.reads {
			require.LessOrEqual(t, reads, 1, "offset %d", offset)
		}
	}
	for _, p := range chunks {
		require.Len(t, p.fragments, p.unspilled.fragments)
		got, err := n.assemble(p, p.unspilled)
		require.NoError(t, err)
		want, err := n.assemble(p, nil)
		require.NoError(t, err)
		require.Equal(t, entriesOf(t, "t", want.Labels, want.Chunk), entriesOf(t, "t", got.Labels, got.Chunk))
		n.releaseUnspilled(p)
	}
	require.Zero(t, g.left.Load())
}

// TestUnspillByStripe checks that chunks which were closed in any order are read back in batches of few stripes.
func TestUnspillByStripe(t *testing.T) {
	const perStripe = 4
	paged := newQueue[*memChunk]()
	for hash := range uint64(perStripe * stripeCount) {
		p := &memChunk{stream: &stream{hash: hash}}
		p.paged = unspillBytes / perStripe
		paged.put(p)
	}

	var backlog unspillBacklog
	for stripe := range uint64(stripeCount) {
		batch := backlog.next(paged)
		require.Len(t, batch, perStripe)
		for _, p := range batch {
			require.Equal(t, stripe, p.stream.hash%stripeCount)
		}
	}
	paged.close()
	require.Empty(t, backlog.next(paged))
}
