package api

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAnswerInPartsOutlivesTheWriteTimeout(t *testing.T) {
	const timeout = 30 * time.Second
	a := &API{cfg: Config{WriteTimeout: timeout}}
	handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		send, end := a.inParts(w)
		defer end()
		for range 3 {
			_ = send(func() error { return json.NewEncoder(w).Encode("part") })
			time.Sleep(2 * timeout)
		}
	})
	for _, http2 := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			srv := httptest.NewTestServer(t, handler)
			srv.Config.WriteTimeout, srv.EnableHTTP2 = timeout, http2
			client := srv.Client()
			resp, err := client.Get(map[bool]string{false: "http", true: "https"}[http2] + "://example.com")
			require.NoError(t, err)
			defer resp.Body.Close()
			body, err := io.ReadAll(resp.Body)
			require.NoError(t, err)
			require.Equal(t, http2, resp.ProtoMajor == 2)
			require.Equal(t, "\"part\"\n\"part\"\n\"part\"\n", string(body))
		})
	}
}
