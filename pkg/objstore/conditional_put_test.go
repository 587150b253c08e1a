package objstore_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

// conditionalServer is an S3 server that answers the first conditional puts with an error.
type conditionalServer struct {
	refusals int
	status   int
	code     string
	// onlyFree and onlyTaken limit the errors to the keys that have no object, or that have one.
	onlyFree    bool
	onlyTaken   bool
	ignores     bool
	refusesPuts bool
	// losesAnswers makes conditional puts fail after they have stored their object.
	losesAnswers bool
	objects      map[string]bool
}

func (s *conditionalServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	conditional, taken := r.Header.Get("If-None-Match") != "", s.objects[r.URL.Path]
	spared := s.onlyFree && taken || s.onlyTaken && !taken
	switch {
	case r.Method == http.MethodHead && !taken:
		w.WriteHeader(http.StatusNotFound)
	case r.Method == http.MethodHead:
		w.Header().Set("Content-Length", "1")
	case r.Method == http.MethodDelete:
		delete(s.objects, r.URL.Path)
	case conditional && s.refusals > 0 && !spared, s.refusesPuts:
		s.refusals--
		http.Error(w, fmt.Sprintf("<Error><Code>%s</Code></Error>", s.code), s.status)
	case conditional && taken && !s.ignores:
		http.Error(w, "<Error><Code>PreconditionFailed</Code></Error>", http.StatusPreconditionFailed)
	default:
		s.objects[r.URL.Path] = true
		if s.losesAnswers && conditional {
			w.WriteHeader(http.StatusBadGateway)
		}
	}
}

func TestHasConditionalPut(t *testing.T) {
	t.Parallel()
	const always = 100
	for name, c := range map[string]struct {
		server conditionalServer
		want   bool
		err    string
	}{
		"obeys":         {want: true},
		"ignores":       {server: conditionalServer{ignores: true}},
		"501":           {server: conditionalServer{refusals: always, status: 501, code: "NotImplemented"}},
		"400":           {server: conditionalServer{refusals: always, status: 400, code: "NotImplemented"}},
		"another code":  {server: conditionalServer{refusals: always, status: 400, code: "InvalidArgument"}},
		"403":           {server: conditionalServer{refusals: always, status: 403, code: "SignatureDoesNotMatch"}},
		"412 if free":   {server: conditionalServer{refusals: always, status: 412, code: "PreconditionFailed"}},
		"404 if free":   {server: conditionalServer{refusals: always, status: 404, code: "NoSuchKey", onlyFree: true}},
		"304 if taken":  {server: conditionalServer{refusals: always, status: 304, onlyTaken: true}},
		"409 if taken":  {server: conditionalServer{refusals: always, status: 409, code: "Conflict", onlyTaken: true}},
		"lost answers":  {server: conditionalServer{losesAnswers: true}, want: true},
		"throttles":     {server: conditionalServer{refusals: always, status: 429, code: "SlowDown"}, err: "HTTP 429"},
		"refuses once":  {server: conditionalServer{refusals: 1, status: 400, code: "ExpiredToken"}, want: true},
		"is failing":    {server: conditionalServer{refusals: always, status: 500, code: "Internal"}, err: "HTTP 500"},
		"takes no puts": {server: conditionalServer{refusesPuts: true, status: 403, code: "Denied"}, err: "HTTP 403"},
	} {
		t.Run(name, func(t *testing.T) {
			c.server.objects = map[string]bool{}
			has, err := objstore.HasConditionalPut(t.Context(), newS3Server(t, c.server.ServeHTTP), "probe")
			if c.err != "" {
				require.ErrorContains(t, err, c.err)
				return
			}
			require.NoError(t, err)
			require.Equal(t, c.want, has)
			require.Empty(t, c.server.objects, "objects are left behind")
		})
	}
}

// withoutLinks is a directory on a file system that has no hard links.
type withoutLinks struct{ objstore.Bucket }

func (withoutLinks) Create(context.Context, string, []byte) error {
	return &os.LinkError{Op: "link", Err: syscall.EPERM}
}

func TestHasConditionalPutInDirectory(t *testing.T) {
	t.Parallel()
	dir := directory(t)
	for want, b := range map[bool]objstore.Bucket{true: dir, false: withoutLinks{dir}} {
		has, err := objstore.HasConditionalPut(t.Context(), b, "probe")
		require.NoError(t, err)
		require.Equal(t, want, has)
	}
}
