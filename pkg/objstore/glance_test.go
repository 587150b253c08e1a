package objstore_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

// A glance ends at a page of objects, and at a denied directory, through the decorators that the store puts around a
// bucket. ListDirs does neither.
func TestGlanceDirs(t *testing.T) {
	t.Parallel()
	const more = "<IsTruncated>true</IsTruncated><NextContinuationToken>%d</NextContinuationToken>"
	pages := map[string]string{
		"":  "<CommonPrefixes><Prefix>p/a/</Prefix></CommonPrefixes>" + fmt.Sprintf(more, 1),
		"1": "<Contents><Key>p/b</Key></Contents>" + fmt.Sprintf(more, 2),
		"2": "<CommonPrefixes><Prefix>p/c/</Prefix></CommonPrefixes>",
	}
	s3 := newS3Server(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("prefix") != "p/" {
			http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
			return
		}
		fmt.Fprintf(w, "<ListBucketResult>%s</ListBucketResult>", pages[r.URL.Query().Get("continuation-token")])
	})
	b := objstore.Guarded(objstore.Prefixed(s3, "p/"))
	var dirs []string
	collect := func(dir string) error {
		dirs = append(dirs, dir)
		return nil
	}

	require.NoError(t, objstore.GlanceDirs(t.Context(), b, "", collect))
	require.NoError(t, objstore.GlanceDirs(t.Context(), b, "denied/", collect))
	require.Equal(t, []string{"a/"}, dirs)

	dirs = nil
	require.NoError(t, b.ListDirs(t.Context(), "", collect))
	require.True(t, objstore.IsDenied(b.ListDirs(t.Context(), "denied/", collect)))
	require.Equal(t, []string{"a/", "c/"}, dirs)
}
