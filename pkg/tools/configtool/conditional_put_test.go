package configtool

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheckTriesConditionalPut(t *testing.T) {
	for status, want := range map[int]struct {
		code int
		text string
	}{
		http.StatusBadRequest:          {0, "warning: the bucket does not support conditional puts"},
		http.StatusInternalServerError: {3, "cannot put conditionally"},
	} {
		s3 := &versionedServer{}
		srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("If-None-Match") == "" {
				s3.ServeHTTP(w, r)
				return
			}
			http.Error(w, "<Error><Code>NotImplemented</Code></Error>", status)
		}))
		t.Cleanup(srv.Close)
		code, out, errs := run(t, "check", write(t, fmt.Sprintf(`
common: {path_prefix: %q}
schema_config: {configs: [{from: 2024-01-01, store: tsdb, object_store: s3, schema: v13, index: {period: 24h}}]}
storage_config:
  aws:
    {endpoint: %q, bucketnames: logs, access_key_id: a, secret_access_key: b, s3forcepathstyle: true,
     backoff_config: {min_period: 1ms, max_period: 1ms}}
`, t.TempDir(), srv.URL)))
		require.Equal(t, want.code, code, out+errs)
		require.Contains(t, out, want.text)
	}
}
