package skipstore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

func TestChunksThatAPeerNamesAreReadTogether(t *testing.T) {
	runs := runsOf("job", 300, 12, 2)
	d := newFlushed(t, true, runs)
	newChunk := d.store.Chunks()
	var chunks []logql.LazyChunk
	for i, ref := range d.refs {
		chunks = append(chunks, newChunk(runs[i][0].Stream, ref))
	}
	for _, p := range chunks {
		index, err := p.BlockIndex(d.ctx, nil, skipindex.Filters)
		require.NoError(t, err)
		require.NotNil(t, index)
		_, err = p.Open(d.ctx)
		require.NoError(t, err)
	}
	require.Less(t, d.Ranges+d.Whole, len(chunks)/20)
}
