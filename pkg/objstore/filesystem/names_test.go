package filesystem_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore/objstoretest"
)

// TestFilesystemLongNames stores keys that are too long for the name of a file: they are listed and found like others.
func TestFilesystemLongNames(t *testing.T) {
	b, root := newFilesystem(t)
	long, umlauts := strings.Repeat("abcdefghij", 60), strings.Repeat("ü", 200)
	keys := []string{
		"a/" + long[:255], "a/" + long[:256], "a/" + long[:500], "a/" + long + "/x", "a/" + long + "/" + umlauts, "a/" + umlauts, "a/short~more", "short~more/b",
	}
	slices.Sort(keys)
	for _, key := range keys {
		require.NoError(t, b.Put(t.Context(), key, []byte(key)))
	}
	for _, key := range keys {
		body, err := b.Get(t.Context(), key)
		require.NoError(t, err)
		require.Equal(t, key, string(body))
		info, err := b.Stat(t.Context(), key)
		require.NoError(t, err)
		require.EqualValues(t, len(key), info.Size)
	}
	require.Equal(t, keys, objstoretest.Keys(t, b, ""))
	require.Equal(t, []string{"a/" + umlauts}, objstoretest.Keys(t, b, "a/"+umlauts[:300]))
	require.Equal(t, []string{"a/" + long + "/x"}, objstoretest.Keys(t, b, "a/"+long+"/x"))
	require.Equal(t, []string{"a/" + long + "/"}, objstoretest.Dirs(t, b, "a/"))
	for _, key := range keys {
		require.NoError(t, b.Delete(t.Context(), key))
	}
	require.Empty(t, objstoretest.Keys(t, b, ""))
	require.NoDirExists(t, root+"/a", "no empty directories are left")
}
