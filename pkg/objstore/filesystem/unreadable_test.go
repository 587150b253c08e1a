//go:build unix

package filesystem_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

func TestUnreadableDirectories(t *testing.T) {
	objstoretest.DropRoot(t)
	fs, root := newFilesystem(t)
	b := objstore.FailWhenUnavailable(objstore.Metered(fs, objstore.StoreKind{Name: "filesystem"}, 0, nil))
	for _, key := range []string{"a/1", "b/x/2", "c/3"} {
		require.NoError(t, b.Put(t.Context(), key, nil))
	}
	objstoretest.Forbid(t, filepath.Join(root, "lost+found"))
	require.Equal(t, []string{"a/1", "b/x/2", "c/3"}, objstoretest.Keys(t, b, ""))

	objstoretest.Forbid(t, filepath.Join(root, "b", "x"))
	require.NoError(t, os.Symlink(filepath.Join(root, "b", "x", "y"), filepath.Join(root, "link")))
	var keys []string
	collect := func(o objstore.ObjectInfo) error {
		keys = append(keys, o.Key)
		return nil
	}
	require.True(t, objstore.IsUnreadable(b.List(t.Context(), "", collect)))
	require.Equal(t, []string{"a/", "b/", "c/", "link/"}, objstoretest.Dirs(t, b, ""))

	keys = nil
	skip, skipped := objstore.SkipUnreadable()
	require.NoError(t, b.List(t.Context(), "", collect, skip))
	require.Equal(t, []string{"a/1", "c/3"}, keys)
	require.Equal(t, []string{"b/x/", "link/"}, skipped.Dirs())
	require.ErrorIs(t, skipped.Within("b"), os.ErrPermission)
	require.NoError(t, skipped.Within("a"))
	require.ErrorIs(t, b.List(t.Context(), "b/x/", collect, skip), os.ErrPermission, "the listed directory itself")
	require.NoError(t, objstore.Prefixed(b, "b/").List(t.Context(), "", collect, skip), "a prefix keeps the option")
}
