package backup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/snapshot"
	"logstore/pkg/objstore/filesystem"
)

// The fixture's processed request covers the stream and the time of a chunk of the second snapshot, but no line of it.
func TestACopyWithoutAMatchingLineIsNotWithheld(t *testing.T) {
	const firstSnapshot, secondSnapshot = "20270101T014015Z", "20270101T014025Z"
	fixture, err := filesystem.New(filesystem.Config{Directory: "../admin/testdata/backup-v1"})
	require.NoError(t, err)
	set := NewSet(fixture, "", t.TempDir())
	second, err := set.read(t.Context(), secondSnapshot, func(snapshot.Chunk) {})
	require.NoError(t, err)
	processed, err := processedIn(second)
	require.NoError(t, err)

	concerned := func(name string, open bool) (n int) {
		var chunks []snapshot.Chunk
		_, err := set.read(t.Context(), name, func(c snapshot.Chunk) { chunks = append(chunks, c) })
		require.NoError(t, err)
		for _, c := range chunks {
			opened, _, err := set.chunks.Open(t.Context(), set.chunks.NameOf(c.ChunkRef))
			require.NoError(t, err)
			if !open {
				opened = nil
			}
			if processed.mayConcern(c.ChunkRef, opened) {
				n++
			}
		}
		return n
	}
	require.Equal(t, 1, concerned(firstSnapshot, true))
	require.Positive(t, concerned(secondSnapshot, false))
	require.Zero(t, concerned(secondSnapshot, true))
}
