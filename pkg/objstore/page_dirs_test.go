package objstore

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestFirstPageOfDirectories checks that a caller who stops early does not make a directory open all its streams.
func TestFirstPageOfDirectories(t *testing.T) {
	files, err := NewFilesystem(FilesystemConfig{Directory: t.TempDir()})
	require.NoError(t, err)
	var want []string
	for i := range firstDirs + 5 {
		want = append(want, fmt.Sprintf("fake/%04d/", i))
		require.NoError(t, files.Put(t.Context(), want[i]+"chunk", nil))
	}

	first, err := pagedBucket{files}.ListPage(t.Context(), PageRequest{Prefix: "fake/", Dirs: true})
	require.NoError(t, err)
	require.Equal(t, want[:firstDirs], first.Dirs)

	var got []string
	require.NoError(t, FailWhenUnavailable(files).ListDirs(t.Context(), "fake/", func(dir string) error {
		got = append(got, dir)
		return nil
	}))
	require.Equal(t, want, got)
}
