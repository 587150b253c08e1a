package backup

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/objstore/objstoretest"
)

// TestDamageNoteOfVersion1 keeps the promise that the notes stay readable. Never write the fixture again.
func TestDamageNoteOfVersion1(t *testing.T) {
	const key = "fake/657b23c1303cc13e/1a2c9666260:1a2c9666261:42547da8"
	name, err := schema.ParseChunkKey(key)
	require.NoError(t, err)
	chunks := newInventory()
	chunks.add(snapshot.Chunk{ChunkRef: name.ChunkRef}, stored)
	chunks.sort()

	set := NewSet(objstoretest.NewMemory(), "", t.TempDir())
	require.NoError(t, set.noteDamage(t.Context(), []string{key}))
	notes, err := set.readDamageNotes(t.Context(), chunks)
	require.NoError(t, err)
	require.True(t, chunks.find(name.ChunkRef).has(suspect))

	golden, err := os.ReadFile("testdata/damaged-v1.json")
	require.NoError(t, err)
	written, err := set.bucket.Get(t.Context(), notes[0])
	require.NoError(t, err)
	require.Equal(t, string(golden), string(written))
}
