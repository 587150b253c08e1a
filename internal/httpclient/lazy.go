package httpclient

import (
	"errors"
	"net/http"
	"sync"

	"golang.org/x/oauth2"
)

// lazyTransport creates its round tripper with the first request, since that loads credentials. It is safe for
// concurrent use.
type lazyTransport struct {
	build func() (http.RoundTripper, error)

	mu   sync.Mutex
	made http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (l *lazyTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	made, err := l.get()
	if err != nil {
		closeBody(req)
		return nil, err
	}
	resp, err := made.RoundTrip(req)
	var refused *oauth2.RetrieveError
	if errors.As(err, &refused) || err == nil && (resp.StatusCode == http.StatusUnauthorized || resp.StatusCode == http.StatusForbidden) {
		// The credentials may have been replaced since they were read. Of all requests that were under way with them,
		// only the first discards them.
		l.mu.Lock()
		if l.made == made {
			l.made = nil
		}
		l.mu.Unlock()
	}
	return resp, err
}

func (l *lazyTransport) get() (http.RoundTripper, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.made == nil {
		made, err := l.build()
		if err != nil {
			return nil, err
		}
		l.made = made
	}
	return l.made, nil
}

// closeBody closes the body of a request, as a round tripper must also do after errors.
func closeBody(req *http.Request) {
	if req.Body != nil {
		_ = req.Body.Close()
	}
}
