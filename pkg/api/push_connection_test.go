package api_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/distributor"
)

func TestRateLimitOfAClusterEndsTheConnection(t *testing.T) {
	for name, p := range pushProtocols {
		for _, isCluster := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				t.Cleanup(func() { time.Sleep(time.Hour) }) // The bubble must outlive lingering connections.
				server := httptest.NewTestServer(t, pushAPI(t, func(context.Context) error {
					return &distributor.PushError{Status: http.StatusTooManyRequests, TryOtherMember: isCluster}
				}))
				protocols := &http.Protocols{}
				protocols.SetHTTP1(!p.http2)
				protocols.SetUnencryptedHTTP2(p.http2)
				server.Config.Protocols = protocols
				client := server.Client()
				client.Transport.(*http.Transport).Protocols = protocols

				var isReused bool
				trace := &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) { isReused = c.Reused }}
				for range 2 {
					req, err := http.NewRequestWithContext(httptrace.WithClientTrace(t.Context(), trace),
						http.MethodPost, "http://127.0.0.1"+p.path, strings.NewReader(p.body))
					require.NoError(t, err)
					req.Header.Set("Content-Type", p.contentType)
					resp, err := client.Do(req)
					require.NoError(t, err, name)
					_, err = io.Copy(io.Discard, resp.Body)
					require.NoError(t, err, name)
					require.NoError(t, resp.Body.Close())
					isRefused := resp.StatusCode == http.StatusTooManyRequests || resp.Header.Get("Grpc-Status") == "14"
					require.True(t, isRefused, name)
					synctest.Wait()
				}
				require.Equal(t, !isCluster, isReused, name)
			})
		}
	}
}
