package cloud

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

// reply is a response of a store or of its gateway.
type reply struct {
	status int
	header map[string]string
	body   string
}

func typed(status int, kind, body string) reply {
	return reply{status, map[string]string{"Content-Type": kind}, body}
}

func (a reply) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	for name, value := range a.header {
		w.Header().Set(name, value)
	}
	w.WriteHeader(a.status)
	_, _ = io.WriteString(w, a.body)
}

// testCloud opens the bucket of a server, and has the server's listings with and without the key k, and its own 404.
type testCloud struct {
	open          func(*testing.T, http.HandlerFunc) objstore.Bucket
	with, without string
	absent        reply
}

func openWith(d provider) func(*testing.T, http.HandlerFunc) objstore.Bucket {
	return func(t *testing.T, answer http.HandlerFunc) objstore.Bucket {
		server := httptest.NewServer(answer)
		t.Cleanup(server.Close)
		cfg := defaultHTTPConfig()
		cfg.Backoff = objstore.BackoffConfig{MinPeriod: time.Millisecond, MaxPeriod: time.Millisecond, MaxRetries: 2}
		plain := func(t http.RoundTripper) http.RoundTripper { return t }
		kind := objstore.StoreKind{Name: "cloud"}
		return newHTTPBucket(kind, "b", server.URL, d, cfg, plain, slog.New(slog.DiscardHandler), nil)
	}
}

var testClouds = map[string]testCloud{
	"s3": {
		open:    func(t *testing.T, answer http.HandlerFunc) objstore.Bucket { return odd(t, nil, answer) },
		with:    "<ListBucketResult><Contents><Key>k</Key></Contents></ListBucketResult>",
		without: "<ListBucketResult><Contents><Key>k2</Key></Contents></ListBucketResult>",
		absent:  typed(http.StatusNotFound, "application/xml", "<Error><Code>NoSuchKey</Code></Error>"),
	},
	"gcs": {
		open:    openWith(gcs{"b"}),
		with:    `{"items": [{"name": "k"}]}`,
		without: `{"items": [{"name": "k2"}]}`,
		absent:  reply{http.StatusNotFound, map[string]string{"X-Guploader-Uploadid": "1"}, "No such object: b/k"},
	},
	"azure": {
		open: openWith(azure{"b"}),
		with: "<EnumerationResults><Blobs><Blob><Name>k</Name><Properties><Last-Modified>" +
			"Mon, 02 Mar 2026 10:00:00 GMT</Last-Modified></Properties></Blob></Blobs></EnumerationResults>",
		without: "<EnumerationResults></EnumerationResults>",
		absent:  reply{http.StatusNotFound, map[string]string{"X-Ms-Error-Code": "BlobNotFound"}, ""},
	},
}

func TestPageOfHTMLAcknowledgesNoChange(t *testing.T) {
	const page = "<!DOCTYPE html>\n<html><body>We will be back shortly.</body></html>"
	calls := map[string]func(context.Context, objstore.Bucket) error{
		"put":    func(ctx context.Context, b objstore.Bucket) error { return b.Put(ctx, "k", []byte("x")) },
		"create": func(ctx context.Context, b objstore.Bucket) error { return b.Create(ctx, "k", []byte("x")) },
		"delete": func(ctx context.Context, b objstore.Bucket) error { return b.Delete(ctx, "k") },
	}
	for _, tc := range []struct {
		answer reply
		want   error
	}{
		{typed(http.StatusOK, "text/html; charset=utf-8", page), errPage},
		{typed(http.StatusAccepted, "text/plain", page), errPage},
		{typed(http.StatusOK, "text/html", ""), nil},
		{typed(http.StatusOK, "text/html", "OK\n"), nil},
		{typed(http.StatusOK, "text/plain", "OK"), nil},
		{typed(http.StatusOK, "text/html", `{"status": "success"}`), nil},
	} {
		for cloud, c := range testClouds {
			b := c.open(t, tc.answer.ServeHTTP)
			for name, call := range calls {
				require.ErrorIs(t, call(t.Context(), b), tc.want, "%s, %s, %v", cloud, name, tc.answer)
			}
			require.NoError(t, objstore.Close(b))
		}
	}
}

func TestOnlyTheStoreSaysThatAnObjectIsAbsent(t *testing.T) {
	lostRoute := typed(http.StatusNotFound, "text/plain", "404 page not found\n")
	errorPage := typed(http.StatusNotFound, "text/html", "<html><body>Not Found</body></html>")
	for cloud, c := range testClouds {
		for name, tc := range map[string]struct {
			object, listing     reply
			isAbsent, isListing bool
		}{
			"the store's own 404":        {c.absent, lostRoute, true, false},
			"no route to the object":     {lostRoute, reply{status: http.StatusOK, body: c.with}, false, true},
			"no route at all":            {lostRoute, lostRoute, false, true},
			"a page in place of the 404": {errorPage, reply{status: http.StatusOK, body: c.without}, true, true},
		} {
			t.Run(cloud+", "+name, func(t *testing.T) {
				var isListing atomic.Bool
				b := c.open(t, func(w http.ResponseWriter, r *http.Request) {
					answer := tc.object
					if r.URL.Query().Has("prefix") {
						answer = tc.listing
						isListing.Store(true)
					}
					answer.ServeHTTP(w, r)
				})
				_, getErr := b.Get(t.Context(), "k")
				_, rangeErr := b.GetRange(t.Context(), "k", 1, 1)
				_, statErr := b.Stat(t.Context(), "k")
				for _, err := range []error{getErr, rangeErr, statErr} {
					if tc.isAbsent {
						require.ErrorIs(t, err, objstore.ErrNotFound)
					} else {
						require.Error(t, err)
						require.NotErrorIs(t, err, objstore.ErrNotFound)
					}
				}
				require.Equal(t, tc.isAbsent, b.Delete(t.Context(), "k") == nil)
				require.Equal(t, tc.isListing, isListing.Load())
				require.NoError(t, objstore.Close(b))
			})
		}
	}
}
