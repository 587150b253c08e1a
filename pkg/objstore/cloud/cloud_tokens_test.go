package cloud

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/internal/httpclient"
	"logstore/pkg/objstore"
)

// TestRefusedTokensAreReplaced revokes a token while many requests are under way with it.
func TestRefusedTokensAreReplaced(t *testing.T) {
	const requests = 20
	for name, p := range map[string]provider{"gcs": gcs{bucket: "b"}, "azure": azure{container: "b"}} {
		t.Run(name, func(t *testing.T) {
			var issued, arrived atomic.Int64
			issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Type", "application/json")
				w.Header().Set("Connection", "close")
				fmt.Fprintf(w, `{"access_token": "%d", "token_type": "Bearer", "expires_in": 3600}`, issued.Add(1))
			}))
			defer issuer.Close()
			// The refusals arrive one by one, each after the previous request has succeeded with the new token.
			turns := make(chan struct{}, requests+1)
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Header.Get("Authorization") != "Bearer 1" {
					return
				}
				if arrived.Add(1) == requests {
					turns <- struct{}{}
				}
				<-turns
				w.WriteHeader(http.StatusUnauthorized)
			}))
			defer server.Close()

			// Google and Azure share the transport that replaces credentials.
			const user = `{"type": "authorized_user", "refresh_token": "r", "token_uri": %q}`
			sign := (&httpclient.Google{JSON: fmt.Sprintf(user, issuer.URL)}).Sign
			cfg := defaultHTTPConfig()
			cfg.Backoff.MinPeriod = time.Millisecond
			kind := objstore.StoreKind{Name: name}
			b := newHTTPBucket(kind, "b", server.URL, p, cfg, sign, slog.New(slog.DiscardHandler), nil)
			var running sync.WaitGroup
			for range requests {
				running.Go(func() {
					assert.NoError(t, b.Put(t.Context(), "key", []byte("body")))
					turns <- struct{}{}
				})
			}
			running.Wait()
			require.EqualValues(t, 2, issued.Load())
			require.NoError(t, objstore.Close(b))
		})
	}
}
