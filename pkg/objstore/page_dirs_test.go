package objstore_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

// TestFirstPageOfDirectories checks that a caller who stops early does not make a directory open all its streams.
func TestFirstPageOfDirectories(t *testing.T) {
	files := directory(t)
	var want []string
	for i := range objstore.FirstDirs + 5 {
		want = append(want, fmt.Sprintf("fake/%04d/", i))
		require.NoError(t, files.Put(t.Context(), want[i]+"chunk", nil))
	}

	paged := objstore.FailWhenUnavailable(files).(objstore.Pager)
	first, err := paged.ListPage(t.Context(), objstore.PageRequest{Prefix: "fake/", Dirs: true})
	require.NoError(t, err)
	require.Equal(t, want[:objstore.FirstDirs], first.Dirs)

	var got []string
	require.NoError(t, paged.ListDirs(t.Context(), "fake/", func(dir string) error {
		got = append(got, dir)
		return nil
	}))
	require.Equal(t, want, got)
}
