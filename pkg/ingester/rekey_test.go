package ingester

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
)

// TestLinesThatWereDeletedBefore stores a chunk with the key of one from which lines were deleted: it gets another key, and
// keeps its lines.
func TestLinesThatWereDeletedBefore(t *testing.T) {
	b := chunk.NewBuilder(chunk.Version4)
	require.NoError(t, b.Append(1e9, []byte("again"), nil))
	c := b.Chunk()
	c.Tenant, c.Labels = "a", labels.FromStrings("app", "x")
	replaced := map[string]bool{}
	i := &Ingester{replaced: func(tenant, key string) bool { return tenant == "a" && replaced[key] }}
	for range 4 {
		data, ref, err := i.marshal(c, chunk.Options{Encoding: compress.Zstd, Version4: true})
		require.NoError(t, err)
		require.False(t, replaced[schema.ContentKey(ref)])
		replaced[schema.ContentKey(ref)] = true
		opened, err := chunk.OpenRef(data, ref)
		require.NoError(t, err)
		it := chunk.Iterate(opened)
		require.True(t, it.Next())
		require.Equal(t, "again", string(it.Line()))
	}
}
