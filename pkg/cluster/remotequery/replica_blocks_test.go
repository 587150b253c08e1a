package remotequery

import (
	"context"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/digest"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// replicaChunk is a large chunk that lists its blocks.
type replicaChunk struct {
	memoryChunk
	logql.NotResident
	content *chunk.Chunk
	asked   [][]int
}

func (p *replicaChunk) Replica() logql.ReplicaChunk { return p }

func (p *replicaChunk) Sizes(logql.SizeKind) logql.Sizes           { return logql.Sizes{} }
func (p *replicaChunk) Open(context.Context) (*chunk.Chunk, error) { return p.content, nil }
func (p *replicaChunk) Digest() logql.Digest                       { return logql.Digest{} }
func (p *replicaChunk) Slices(_, _ int64) digest.Slices            { return nil }
func (p *replicaChunk) Texts() int                                 { return p.content.Texts() }
func (p *replicaChunk) Size(i int) int                             { return p.content.Blocks[i].Size }
func (p *replicaChunk) ID(i int) chunk.BlockID                     { return p.content.Blocks[i].ID() }
func (p *replicaChunk) Sum(int) (uint32, int, bool)                { return 0, 0, false }
func (p *replicaChunk) Blocks() []skipindex.Block {
	return make([]skipindex.Block, len(p.content.Blocks))
}
func (p *replicaChunk) ReplicaIndex(context.Context) (logql.ReplicaIndex, error) { return p, nil }
func (p *replicaChunk) Read(_ context.Context, blocks []int, _ logql.ReadOptions) (*chunk.Chunk, error) {
	p.asked = append(p.asked, blocks)
	c := &chunk.Chunk{}
	for _, i := range blocks {
		c.Blocks = append(c.Blocks, p.content.Blocks[i])
	}
	return c, nil
}

// TestReplicaBlocks reads some blocks of a member's chunk.
func TestReplicaBlocks(t *testing.T) {
	b := chunk.NewBuilder(chunk.Version4)
	for i := range 40 {
		require.NoError(t, b.Append(int64(i), []byte("a line"), []model.Pair{{Name: "n", Value: string(rune('a' + i%5))}}))
		if i%10 == 9 && i < 39 {
			index, raw, _ := b.Cut()
			sealed, err := chunk.Seal(raw, compress.Snappy)
			require.NoError(t, err)
			b.Replace(index, sealed)
		}
	}
	m := startMember(t)
	held := &replicaChunk{content: b.Chunk()}
	Serve(m.server, Source{Logs: &memorySource{streams: []logql.Stream{{Labels: labels.FromStrings("app", "x"), Chunks: []logql.LazyChunk{held}}}}})
	ctx, cancel := context.WithCancel(tenant.Inject(t.Context(), "acme"))
	defer cancel()
	streams, err := m.querier().Select(ctx, testSelection())
	require.NoError(t, err)
	index, err := streams[0].Chunks[0].Replica().ReplicaIndex(ctx)
	require.NoError(t, err)
	require.Len(t, index.Blocks(), 4)
	for i := range index.Blocks() {
		require.Equal(t, held.ID(i), index.ID(i))
		require.Equal(t, held.Size(i), index.Size(i))
		require.Equal(t, int64(10*i), index.Blocks()[i].MinTime)
	}
	c, err := index.Read(ctx, []int{1, 3}, logql.ReadOptions{})
	require.NoError(t, err)
	require.Len(t, c.Blocks, 2)
	require.Equal(t, int64(10), c.Blocks[0].MinTime)
	require.Equal(t, int64(30), c.Blocks[1].MinTime)
	require.Equal(t, [][]int{{1, 3}}, held.asked)
	_, err = index.Read(ctx, []int{4}, logql.ReadOptions{})
	require.ErrorContains(t, err, "there is no block 4")
}
