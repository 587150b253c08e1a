package httpclient

import (
	"errors"
	"net/http"
	"strings"

	promconfig "github.com/prometheus/common/config"
	"github.com/prometheus/sigv4"
)

// Config configures the client of a server.
type Config struct {
	// HTTP has basic authentication, a token or OAuth2; TLS, a proxy and the other settings of an HTTP client.
	HTTP promconfig.HTTPClientConfig
	// At most one of these may be set, and then no other credentials.
	SigV4   *sigv4.SigV4Config
	AzureAD *AzureAD
	Google  *Google
}

// DefaultConfig has no credentials.
var DefaultConfig = Config{HTTP: promconfig.DefaultHTTPClientConfig}

// Validate reports the first impossible setting.
func (c *Config) Validate() error {
	if err := c.HTTP.Validate(); err != nil {
		return err
	}
	kinds := 0
	for _, set := range []bool{
		c.HTTP.BasicAuth != nil || c.HTTP.Authorization != nil || c.HTTP.OAuth2 != nil, c.SigV4 != nil, c.AzureAD != nil, c.Google != nil,
	} {
		if set {
			kinds++
		}
	}
	if kinds > 1 {
		return errors.New("at most one of basic_auth, authorization, oauth2, sigv4, azuread & google_iam must be configured")
	}
	if c.SigV4 != nil {
		return c.SigV4.Validate()
	}
	if c.AzureAD != nil {
		return c.AzureAD.validate()
	}
	return nil
}

// Client returns a client; name is that of its connections in metrics.
func (c *Config) Client(name string) (*http.Client, error) {
	plain, err := promconfig.NewRoundTripperFromConfig(c.HTTP, name)
	if err != nil {
		return nil, err
	}
	t := &transport{plain: plain, signed: plain, follows: c.HTTP.FollowRedirects}
	switch {
	case c.SigV4 != nil:
		t.signed = &lazyTransport{build: func() (http.RoundTripper, error) { return sigv4.NewSigV4RoundTripper(c.SigV4, plain) }}
	case c.AzureAD != nil:
		t.signed = &lazyTransport{build: func() (http.RoundTripper, error) { return c.AzureAD.roundTripper(plain) }}
	case c.Google != nil:
		t.signed = &lazyTransport{build: func() (http.RoundTripper, error) { return c.Google.roundTripper(plain) }}
	}
	client := &http.Client{Transport: t, CheckRedirect: checkRedirect}
	if !c.HTTP.FollowRedirects {
		client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}
	return client, nil
}

const maxRedirects = 10

func checkRedirect(req *http.Request, via []*http.Request) error {
	switch {
	case len(via) >= maxRedirects:
		return errors.New("too many redirects")
	case req.URL.Scheme == "http" && via[len(via)-1].URL.Scheme == "https":
		return errors.New("the server redirects from https to http, which is not followed")
	}
	return nil
}

// transport keeps method and body over redirects, and sends credentials to the first host only.
type transport struct {
	plain, signed http.RoundTripper
	follows       bool
}

// RoundTrip implements http.RoundTripper.
func (t *transport) RoundTrip(req *http.Request) (*http.Response, error) {
	next := t.signed
	if leftHost(req) {
		next, req = t.plain, withoutConfigured(req)
	}
	resp, err := next.RoundTrip(req)
	if err != nil || !t.follows || req.Method == http.MethodGet || req.Method == http.MethodHead {
		return resp, err
	}
	// Go's client, as browsers do, follows these with a GET. 308 and 307 keep method and body.
	switch resp.StatusCode {
	case http.StatusMovedPermanently:
		resp.StatusCode = http.StatusPermanentRedirect
	case http.StatusFound:
		resp.StatusCode = http.StatusTemporaryRedirect
	case http.StatusSeeOther:
		// It redirects to a GET, such as of a login page: the request was not processed. Without a Location the client
		// returns the response.
		resp.Header.Del("Location")
	}
	return resp, nil
}

// CloseIdleConnections is called by the method of that name of http.Client.
func (t *transport) CloseIdleConnections() {
	if c, ok := t.plain.(interface{ CloseIdleConnections() }); ok {
		c.CloseIdleConnections()
	}
}

// leftHost reports whether a request follows a redirect to another host, even if a later one led back.
func leftHost(req *http.Request) bool {
	host := req.URL.Hostname()
	for r := req.Response; r != nil && r.Request != nil; r = r.Request.Response {
		if !strings.EqualFold(r.Request.URL.Hostname(), host) {
			return true
		}
	}
	return false
}
