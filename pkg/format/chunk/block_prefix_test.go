package chunk

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

func TestContinues(t *testing.T) {
	head := func(value string, lines ...string) *Block {
		b := NewBuilder(Version4)
		for i, line := range lines {
			require.NoError(t, b.Append(int64(i), []byte(line), []model.Pair{{Name: "n", Value: value}}))
		}
		return &b.Chunk().Blocks[0]
	}
	longer := head("1", "a", "b", "c")
	require.True(t, longer.Continues(head("1", "a", "b").ID()))
	require.False(t, longer.Continues(head("1", "a", "x").ID()))
	require.False(t, longer.Continues(head("2", "a", "b").ID()))
	require.False(t, longer.Continues(head("1", "a", "b", "c", "d").ID()))
}
