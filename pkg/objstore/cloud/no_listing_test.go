package cloud

import (
	"io"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

// noListings are what proxies and other servers answer with status 200.
var noListings = []string{
	"", "\n", "OK", "null", "[]", `{"error":{"message":"sign in"}}`, `{"kind":"storage#buckets"}`,
	`<?xml version="1.0"?>`, "<html><body>Sign in</body></html>", "<Error><Code>Other</Code></Error>",
	"<ListAllMyBucketsResult><Buckets/></ListAllMyBucketsResult>",
}

func TestS3RetriesWhatIsNoListing(t *testing.T) {
	t.Parallel()
	for _, body := range append([]string{"{}"}, noListings...) {
		var requests atomic.Int32
		b := odd(t, nil, func(w http.ResponseWriter, _ *http.Request) {
			if requests.Add(1) == 1 {
				_, _ = io.WriteString(w, body)
				return
			}
			_, _ = io.WriteString(w, "<ListBucketResult><Contents><Key>a</Key></Contents></ListBucketResult>")
		})
		var keys []string
		err := b.List(t.Context(), "", func(o objstore.ObjectInfo) error {
			keys = append(keys, o.Key)
			return nil
		})
		require.NoError(t, err, body)
		require.Equal(t, []string{"a"}, keys, body)
	}

	empty := odd(t, nil, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "<ListBucketResult/>")
	})
	require.NoError(t, empty.List(t.Context(), "", func(objstore.ObjectInfo) error { return io.EOF }))
}

func TestGoogleAndAzureRefuseWhatIsNoListing(t *testing.T) {
	for _, body := range noListings {
		_, err := gcs{}.page([]byte(body), objstore.PageRequest{})
		require.Error(t, err, body)
		_, err = azure{}.page([]byte(body), objstore.PageRequest{})
		require.Error(t, err, body)
	}
	for _, body := range []string{"{}", "{\n}\n", `{"kind":"storage#objects"}`, `{"items":[]}`} {
		_, err := gcs{}.page([]byte(body), objstore.PageRequest{})
		require.NoError(t, err, body)
	}
	_, err := azure{}.page([]byte("<EnumerationResults><Blobs/></EnumerationResults>"), objstore.PageRequest{})
	require.NoError(t, err)
}
