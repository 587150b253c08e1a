package filesystem

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Delete removes the temporary file of a writer that was killed, whether or not the object was written afterwards. It
// leaves the file of a writer that is still at work.
func TestDeleteRemovesAbandonedTemp(t *testing.T) {
	for _, writtenAgain := range []bool{false, true} {
		root := t.TempDir()
		b, err := New(Config{Directory: root})
		require.NoError(t, err)
		temp := ""
		require.NoError(t, b.place(filepath.Join(root, "a", "chunk"), []byte("secret"), func(name, _ string) error {
			temp = name // The writer is killed before the rename.
			return nil
		}, false))
		require.NoError(t, b.Delete(t.Context(), "a/chunk"))
		require.FileExists(t, temp)

		old := time.Now().Add(-time.Hour)
		require.NoError(t, os.Chtimes(temp, old, old))
		if writtenAgain {
			require.NoError(t, b.Put(t.Context(), "a/chunk", []byte("secret")))
		}
		require.NoError(t, b.Delete(t.Context(), "a/chunk"))
		require.NoDirExists(t, filepath.Join(root, "a"))
	}
}
