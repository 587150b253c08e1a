package api_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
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
	"github.com/stretchr/testify/require"

	"logstore/pkg/api"
	"logstore/pkg/distributor"
	"logstore/pkg/limits"
	"logstore/pkg/push/wire"
)

const (
	// otlpRecord also decodes as Loki's push message.
	otlpRecord = "\x0a\x06\x12\x04\x12\x02\x38\x01"
	grpcRecord = "\x00\x00\x00\x00\x08" + otlpRecord
	lokiRecord = `{"streams":[{"stream":{"a":"b"},"values":[["1","line"]]}]}`
	grpcExport = "/opentelemetry.proto.collector.logs.v1.LogsService/Export"
	grpcPush   = "/logproto.Pusher/Push"
)

// pushProtocol is a way to push, with its statuses for success and for a retry.
type pushProtocol struct {
	http2       bool
	path        string
	contentType string
	body        string
	stored      string
	retry       string
}

var pushProtocols = map[string]pushProtocol{
	"Loki":          {false, "/loki/api/v1/push", "application/json", lokiRecord, "204", "503"},
	"Loki on HTTP2": {true, "/api/prom/push", "application/json", lokiRecord, "204", "503"},
	"OTLP":          {false, "/v1/logs", "application/x-protobuf", otlpRecord, "200", "503"},
	"OTLP on HTTP2": {true, "/otlp/v1/logs", "application/x-protobuf", otlpRecord, "200", "503"},
	"gRPC":          {true, grpcExport, "application/grpc", grpcRecord, "0", "14"},
	"Loki on gRPC":  {true, grpcPush, "application/grpc", grpcRecord, "0", "14"},
}

// pushAPI returns an API whose pushes end as store says.
func pushAPI(t *testing.T, store func(context.Context) error) *api.API {
	overrides, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	reg := prometheus.NewRegistry()
	return api.New(api.Config{WriteTimeout: serverTimeout, Push: wire.Options{MaxBody: 1 << 10}}, api.Deps{
		Distributor: distributorFunc(func(ctx context.Context, _ *wire.PushRequest) error { return store(ctx) }),
		Limits:      overrides,
		Logger:      slog.New(slog.DiscardHandler),
		Registerer:  reg,
		Gatherer:    reg,
	})
}

// connect starts a server with equal timeouts in a synctest bubble. It returns a function that sends a push, and
// returns its HTTP status or gRPC code.
func (p pushProtocol) connect(t *testing.T, store func(context.Context) error) func(io.Reader) string {
	protocols := &http.Protocols{}
	protocols.SetHTTP1(!p.http2)
	protocols.SetUnencryptedHTTP2(p.http2)
	t.Cleanup(func() { time.Sleep(time.Hour) }) // The bubble must outlive stalled bodies and lingering connections.
	server := httptest.NewTestServer(t, pushAPI(t, store))
	server.Config.Protocols = protocols
	server.Config.ReadTimeout, server.Config.WriteTimeout = serverTimeout, serverTimeout
	client := server.Client()
	client.Transport.(*http.Transport).Protocols = protocols
	return func(body io.Reader) string {
		resp, err := client.Post("http://127.0.0.1"+p.path, p.contentType, body)
		require.NoError(t, err)
		defer resp.Body.Close()
		_, err = io.Copy(io.Discard, resp.Body)
		require.NoError(t, err)
		if p.contentType == "application/grpc" {
			require.LessOrEqual(t, resp.ContentLength, int64(0), "a client may stop reading before the trailers")
			return resp.Header.Get("Grpc-Status") + resp.Trailer.Get("Grpc-Status")
		}
		return fmt.Sprint(resp.StatusCode)
	}
}

// stall is an empty reader that ends just after the server's timeouts.
type stall struct{}

func (stall) Read([]byte) (int, error) {
	time.Sleep(serverTimeout + time.Second)
	return 0, io.EOF
}

func TestPushIsRetried(t *testing.T) {
	stallsAt := func(n int) func(*testing.T, pushProtocol) {
		return func(t *testing.T, p pushProtocol) {
			send := p.connect(t, context.Context.Err)
			body := io.MultiReader(strings.NewReader(p.body[:n]), stall{}, strings.NewReader(p.body[n:]))
			require.Equal(t, p.retry, send(body))
			require.Equal(t, p.stored, send(strings.NewReader(p.body)))
		}
	}
	failsWith := func(fail func() error) func(*testing.T, pushProtocol) {
		return func(t *testing.T, p pushProtocol) {
			send := p.connect(t, func(context.Context) error { return fail() })
			require.Equal(t, p.retry, send(strings.NewReader(p.body)))
		}
	}
	for name, test := range map[string]func(*testing.T, pushProtocol){
		"body stalls early": stallsAt(2),
		"body stalls late":  stallsAt(7),
		"unknown error":     failsWith(func() error { return errors.New("unknown") }),
		"panic":             failsWith(func() error { panic("BUG") }),
		"failure after the timeouts": failsWith(func() error {
			time.Sleep(2 * serverTimeout)
			return &distributor.PushError{Status: http.StatusServiceUnavailable}
		}),
		"success after the timeouts": func(t *testing.T, p pushProtocol) {
			send := p.connect(t, func(ctx context.Context) error {
				time.Sleep(2 * serverTimeout)
				return ctx.Err()
			})
			require.Equal(t, p.stored, send(strings.NewReader(p.body)))
		},
	} {
		for protocol, p := range pushProtocols {
			t.Run(name+"/"+protocol, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { test(t, p) })
			})
		}
	}
}

// TestHalfClosedPush checks the answer to a client that has stopped sending, but still listens.
func TestHalfClosedPush(t *testing.T) {
	for name, body := range map[string]string{"whole body": lokiRecord, "cut body": lokiRecord[:9]} {
		t.Run(name, func(t *testing.T) {
			handler := pushAPI(t, func(ctx context.Context) error {
				<-ctx.Done()
				return ctx.Err()
			})
			server := httptest.NewServer(handler)
			defer server.Close()
			conn, err := net.Dial("tcp", server.Listener.Addr().String())
			require.NoError(t, err)
			defer conn.Close()

			_, err = fmt.Fprintf(conn, "POST /loki/api/v1/push HTTP/1.1\r\nHost: localhost\r\n"+
				"Content-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", len(lokiRecord), body)
			require.NoError(t, err)
			require.NoError(t, conn.(*net.TCPConn).CloseWrite())
			status, err := bufio.NewReader(conn).ReadString('\n')
			require.NoError(t, err)
			require.Contains(t, status, " 503 ")
			require.HTTPBodyContains(t, handler.ServeHTTP, http.MethodGet, "/metrics", nil, `status_code="499"`)
		})
	}
}
