package filesystem

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/diskbudget"
	"logstore/pkg/objstore"
)

// A listing counts the blocks of each object, and those of a directory with its last object.
func TestListingCountsBlocks(t *testing.T) {
	f := directory(t)
	blocks := func(name string) int64 {
		info, err := os.Stat(filepath.Join(f.root, name))
		require.NoError(t, err)
		return diskbudget.Occupied(info)
	}
	for _, key := range []string{"stream/a", "stream/b"} {
		require.NoError(t, f.Put(t.Context(), key, []byte("x")))
	}
	require.NoError(t, f.Sync(t.Context()))
	var got []int64
	require.NoError(t, f.List(t.Context(), "", func(o objstore.ObjectInfo) error {
		got = append(got, o.Occupied)
		return nil
	}))
	require.Equal(t, []int64{blocks("stream/a"), blocks("stream/b") + blocks("stream")}, got)
}
