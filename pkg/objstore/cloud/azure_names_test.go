package cloud

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

// TestAzureNamesThatEndInADot checks that keys which Azure would take for the same name get different blob names.
func TestAzureNamesThatEndInADot(t *testing.T) {
	seen := map[string]string{}
	for _, key := range []string{
		"a/b", "a./b", "a../b", "a.~/b", "a.~~/b", "a~/b", "a/b.", "a/b.~", "a.b/c", ".a/b", "a./b./c.", "fake/1:2:3", "index/day_1/t./f.gz",
	} {
		blob := azureBlobName(key)
		require.Equal(t, key, azureKey(blob))
		for name := range strings.SplitSeq(blob, "/") {
			require.False(t, strings.HasSuffix(name, "."), "%s of %s", blob, key)
		}
		require.Empty(t, seen[blob])
		seen[blob] = key
		if !strings.Contains(key, "./") && !strings.HasSuffix(key, ".") && !strings.Contains(key, ".~") {
			require.Equal(t, key, blob, "other names stay as they are")
		}
	}
	a := azure{container: "c"}
	require.Equal(t, "/c/a.~/b", a.get("a./b").path)
	require.Equal(t, "a.~/b.", a.list(objstore.PageRequest{Prefix: "a./b."}).query.Get("prefix"))
	found, err := a.page([]byte(`<EnumerationResults><Blobs><BlobPrefix><Name>a.b/</Name></BlobPrefix><BlobPrefix><Name>a.~/</Name></BlobPrefix></Blobs></EnumerationResults>`), objstore.PageRequest{Dirs: true})
	require.NoError(t, err)
	require.Equal(t, []string{"a./", "a.b/"}, found.Dirs)
}

// TestAzureDirectories checks that blobs that stand for directories, in accounts with a hierarchical namespace, are ignored.
func TestAzureDirectories(t *testing.T) {
	blob := func(name, kind string) string {
		return "<Blob><Name>" + name + "</Name><Properties><Last-Modified>Mon, 02 Jan 2006 15:04:05 GMT</Last-Modified><ResourceType>" + kind + "</ResourceType></Properties></Blob>"
	}
	found, err := azure{}.page([]byte("<EnumerationResults><Blobs>"+blob("a", "directory")+blob("a/b", "file")+"</Blobs></EnumerationResults>"), objstore.PageRequest{})
	require.NoError(t, err)
	require.Len(t, found.Objects, 1)
	require.Equal(t, "a/b", found.Objects[0].Key)
	b := dialectServer(t, azure{container: "c"}, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Ms-Resource-Type", "directory")
	})
	_, err = b.Get(t.Context(), "a")
	require.ErrorIs(t, err, objstore.ErrNotFound)
	_, err = b.Stat(t.Context(), "a")
	require.ErrorIs(t, err, objstore.ErrNotFound)
}
