package api_test

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/api"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
)

// slowQuerier returns a result or an error after some time.
type slowQuerier struct {
	api.Querier
	takes time.Duration
	size  int
	err   error
}

func (q slowQuerier) Query(ctx context.Context, _ engine.Request) (engine.Result, error) {
	select {
	case <-ctx.Done():
		return engine.Result{}, ctx.Err()
	case <-time.After(q.takes):
	}
	stream := engine.LogStream{Labels: labels.FromStrings("a", "b")}
	for range q.size {
		stream.Entries = append(stream.Entries, engine.LogEntry{Timestamp: 1, Line: strings.Repeat("x", 1<<10)})
	}
	return engine.Result{Value: engine.Streams{stream}}, q.err
}

// serverTimeout is the read timeout and the write timeout of the servers.
const serverTimeout = 30 * time.Second

// slowServer starts a server in a synctest bubble whose timeouts are shorter than its queries take. Writing a response
// may take the time answer. Errors of writes are sent to written.
func slowServer(t *testing.T, q slowQuerier, answer time.Duration, http2 bool, written chan<- error) *httptest.Server {
	t.Helper()
	overrides, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	reg := prometheus.NewRegistry()
	cfg := api.Config{WriteTimeout: answer, MaxForm: 1 << 20, CompressResponses: true}
	a := api.New(cfg, api.Deps{
		Querier: q, Limits: overrides, Logger: slog.New(slog.DiscardHandler), Registerer: reg, Gatherer: reg, LogLevel: new(slog.LevelVar),
	})
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a.ServeHTTP(&watched{ResponseWriter: w, failed: written}, r)
	})
	srv := httptest.NewTestServer(t, handler)
	srv.Config.ReadTimeout, srv.Config.WriteTimeout, srv.EnableHTTP2 = serverTimeout, serverTimeout, http2
	transport := srv.Client().Transport.(*http.Transport)
	if http2 {
		srv.URL = "https://example.com"
	}
	// A connection in memory buffers without a limit, unlike a socket.
	dial := transport.DialContext
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		conn.(interface{ SetReadBufferSize(int) }).SetReadBufferSize(4 << 10)
		return conn, err
	}
	return srv
}

// watched reports the first write that fails.
type watched struct {
	http.ResponseWriter
	failed chan<- error
}

func (w *watched) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *watched) Write(p []byte) (int, error) {
	n, err := w.ResponseWriter.Write(p)
	if err != nil {
		select {
		case w.failed <- err:
		default:
		}
	}
	return n, err
}

// TestQueryOutlivesServer checks that queries that take longer than the server's timeouts get a response: lines, or an
// error that explains why there are none.
func TestQueryOutlivesServer(t *testing.T) {
	for name, http2 := range map[string]bool{"http/1.1": false, "http/2": true} {
		for _, err := range []error{nil, context.DeadlineExceeded} {
			t.Run(name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { testQueryOutlivesServer(t, http2, err) })
			})
		}
	}
}

func testQueryOutlivesServer(t *testing.T, http2 bool, err error) {
	srv := slowServer(t, slowQuerier{takes: serverTimeout * 3 / 2, size: 2000, err: err}, time.Minute, http2, make(chan error, 1))
	want := http.StatusOK
	if err != nil {
		want = http.StatusGatewayTimeout
	}
	for _, ask := range []func() (*http.Response, error){
		func() (*http.Response, error) {
			return srv.Client().Get(srv.URL + "/loki/api/v1/query_range?query=%7Ba%3D%22b%22%7D")
		},
		func() (*http.Response, error) { // on the same connection, with a body
			return srv.Client().Post(srv.URL+"/loki/api/v1/query_range", "application/x-www-form-urlencoded", strings.NewReader("query=%7Ba%3D%22b%22%7D"))
		},
	} {
		resp, err := ask()
		require.NoError(t, err)
		body, err := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		require.NoError(t, err)
		require.Equal(t, want, resp.StatusCode, string(body))
		require.Equal(t, http2, resp.ProtoMajor == 2)
		if want == http.StatusOK {
			require.Greater(t, len(body), 1<<20)
		}
	}
}

// TestAnswerNobodyTakes checks that the connection is closed after the write timeout if a client does not read the
// response.
func TestAnswerNobodyTakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failed := make(chan error, 1)
		srv := slowServer(t, slowQuerier{size: 16 << 10}, serverTimeout*3, false, failed)
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, srv.URL+"/loki/api/v1/query_range?query=%7Ba%3D%22b%22%7D", nil)
		require.NoError(t, err)
		req.Header.Set("Accept-Encoding", "identity")
		resp, err := srv.Client().Transport.RoundTrip(req)
		require.NoError(t, err)
		begun := time.Now()
		require.ErrorContains(t, <-failed, "timeout")
		require.Equal(t, serverTimeout*3, time.Since(begun))
		_ = resp.Body.Close()
	})
}
