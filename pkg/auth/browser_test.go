package auth

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSentByBrowser(t *testing.T) {
	const chrome = "Mozilla/5.0 (X11; Linux x86_64) Chrome/156.0"
	f := func(want bool, agent string, headers ...string) {
		t.Helper()
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/flush", http.NoBody)
		r.SetBasicAuth("op", "password")
		r.Header.Set("User-Agent", agent)
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
		require.Equal(t, want, SentByBrowser(r, &User{}), "%s %v", agent, headers)
	}
	for _, agent := range []string{"", "curl/8.5.0", "Wget/1.21", "Go-http-client/1.1", "python-requests/2.32"} {
		f(false, agent, "Accept", "*/*")
	}
	f(false, "Java/17", "Accept", "text/html, image/gif, */*")
	f(false, "node", "Sec-Fetch-Mode", "cors")
	f(false, "Mozilla/5.0 (Windows NT 10.0; en-US) PowerShell/7.4.1")
	f(false, chrome, "Authorization", "Bearer token")
	f(true, chrome)
	f(true, "disguised", "Sec-Fetch-Site", "none")
	f(true, "disguised", "Referer", "http://localhost/")
	f(true, "disguised", "Origin", "null")
	f(true, "disguised", "Upgrade-Insecure-Requests", "1")
}
