package ingester

import (
	"context"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
)

// takenKeys has the taken keys of tenant a. While they are unknown, it answers from an old view without them.
type takenKeys struct {
	keys    map[string]bool
	unknown bool
}

func (k *takenKeys) Prepare(context.Context, int) (bool, error) { return !k.unknown, nil }

func (k *takenKeys) Taken(tenant, key string) bool { return !k.unknown && tenant == "a" && k.keys[key] }

// TestLinesThatWereDeletedBefore stores a chunk with the key of one from which lines were deleted: it gets another key, and
// keeps its lines. That also holds when the keys of all codecs are taken, and when the taken keys are unknown.
func TestLinesThatWereDeletedBefore(t *testing.T) {
	b := chunk.NewBuilder(chunk.Version4)
	require.NoError(t, b.Append(1e9, []byte("again"), nil))
	c := b.Chunk()
	c.Tenant, c.Labels = "a", labels.FromStrings("app", "x")
	replaced := map[string]bool{}
	keys := &takenKeys{keys: replaced}
	f := &flusher{cfg: &Config{}, keys: keys, computing: make(chan struct{}, 1)}
	for n := range 12 {
		keys.unknown = n >= 8
		data, ref, err := f.marshal(t.Context(), &memChunk{opened: 1e18 + int64(n)*1e9}, c, chunk.Options{Encoding: compress.Zstd, Version4: true})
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
