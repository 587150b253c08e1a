package skipindex

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// directoryOf returns a skip index without any of its parts.
func directoryOf(t *testing.T, o *ChunkIndex) *ChunkIndex {
	t.Helper()
	data := o.Append(nil)
	_, layout, err := Open(data, o.Ref)
	require.NoError(t, err)
	head, err := OpenParts(&Bytes{Head: data[:layout.Directory]}, 0, o.Ref)
	require.NoError(t, err)
	return head
}

// TestDecoderKeepsNothing compares a reused Decoder with a new one.
func TestDecoderKeepsNothing(t *testing.T) {
	var d Decoder
	for _, o := range []*ChunkIndex{withFields(10_000), testObject(), withFields(300), withFields(10_000)} {
		data := o.Append(nil)
		whole, layout, err := d.Open(data, o.Ref)
		require.NoError(t, err)
		require.Equal(t, data, whole.Append(nil))
		whole.Blocks[0].Field(JSON, "level")

		head, err := d.OpenParts(&Bytes{Head: data[:layout.Directory]}, 0, o.Ref)
		require.NoError(t, err)
		require.Equal(t, AppendCached(nil, &o.Ref, directoryOf(t, o), 0, 0), AppendCached(nil, &o.Ref, head, 0, 0))
		require.Zero(t, head.Blocks[0].Bytes())
		_, presence := head.Blocks[0].Field(JSON, "level")
		require.Equal(t, Unknown, presence)
	}
}
