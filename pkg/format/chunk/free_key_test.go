package chunk

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/compress"
	"logstore/pkg/model"
)

// Each key that is taken leads to a new key for the same entries.
func TestMarshalAvoiding(t *testing.T) {
	b := NewBuilder(Version4)
	require.NoError(t, b.Append(1e18, []byte("pushed again"), nil))
	c := b.Chunk()
	c.Tenant, c.Labels = "acme", labels.FromStrings("app", "a")
	opts := Options{Encoding: compress.Snappy}
	_, plain, err := Marshal(c, opts)
	require.NoError(t, err)

	taken := map[model.ChunkRef]bool{}
	for i := range otherEncodings {
		object, ref, err := MarshalAvoiding(c, opts, func(ref model.ChunkRef) bool { return taken[ref] })
		require.NoError(t, err)
		require.Equal(t, i == 0, ref == plain)
		require.False(t, taken[ref])
		taken[ref] = true

		opened, err := OpenRef(object, ref)
		require.NoError(t, err)
		it := Iterate(opened)
		require.True(t, it.Next())
		require.Equal(t, "pushed again", string(it.Line()))
	}
}
