package objstore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

func TestListDirectories(t *testing.T) {
	b := objstoretest.NewMemory()
	for _, key := range []string{"i/d1/a", "i/d10/a", "i/d10/t/b", "i/d11.x", "i/d12/a", "i/d2/a", "i/d3/a"} {
		require.NoError(t, b.Put(t.Context(), key, nil))
	}
	found, err := objstore.ListDirectories(t.Context(), b, []string{"i/d2/", "i/d10/", "i/d11/"})
	require.NoError(t, err)
	keys := map[string][]string{}
	for dir, objects := range found {
		for _, o := range objects {
			keys[dir] = append(keys[dir], o.Key)
		}
	}
	require.Equal(t, map[string][]string{"i/d10/": {"i/d10/a", "i/d10/t/b"}, "i/d2/": {"i/d2/a"}}, keys)
}
