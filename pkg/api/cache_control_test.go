package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBypassesCache(t *testing.T) {
	f := func(want bool, tags string, control ...string) {
		t.Helper()
		r := &http.Request{Header: http.Header{"Cache-Control": control, "X-Query-Tags": {tags}}}
		require.Equal(t, want, bypassesCache(r))
	}
	f(true, "", "no-cache")
	f(true, "team=web", "no-transform", "max-age=0, No-Cache")
	f(false, "Source=logvolhist")
	f(false, "", "max-age=0")
	f(false, "Source=ui", "no-cache")
}
