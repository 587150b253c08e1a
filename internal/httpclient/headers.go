package httpclient

import (
	"maps"
	"net/http"
	"slices"
	"strings"
)

// reserved are headers that describe how a request is sent, or that sign it: only the sender can set them.
var reserved = []string{
	"Accept-Encoding", "Connection", "Content-Encoding", "Content-Length", "Content-Type", "Host", "Keep-Alive", "Proxy-Authenticate",
	"Proxy-Authorization", "Te", "Trailer", "Transfer-Encoding", "Upgrade", "User-Agent", "Www-Authenticate", "X-Amz-Content-Sha256",
	"X-Amz-Date", "X-Amz-Security-Token", "X-Prometheus-Remote-Read-Version", "X-Prometheus-Remote-Write-Version",
}

// public are the headers that hold no secret, and that another host needs to give the same answer.
var public = []string{"Accept", "Traceparent", "X-Loki-Response-Encoding-Flags", "X-Query-Tags", "X-Scope-Orgid"}

// SetHeaders sets the configured headers of a request, without the reserved ones.
func SetHeaders(req *http.Request, configured map[string]string) {
	for name, value := range configured {
		if !isReserved(name) {
			req.Header.Set(name, value)
		}
	}
}

// Reserved returns which configured headers SetHeaders leaves out, in ascending order.
func Reserved(configured map[string]string) []string {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(configured)) {
		if isReserved(name) {
			out = append(out, name)
		}
	}
	return out
}

func isReserved(name string) bool {
	return slices.Contains(reserved, http.CanonicalHeaderKey(strings.TrimSpace(name)))
}

// withoutConfigured returns a request without the configured headers, for another host than they are for: they are
// often keys. The tenant ID is no secret and is kept: without it, the data would be stored for another tenant.
func withoutConfigured(req *http.Request) *http.Request {
	out := req.Clone(req.Context())
	maps.DeleteFunc(out.Header, func(name string, _ []string) bool {
		return !isReserved(name) && !slices.Contains(public, name)
	})
	return out
}
