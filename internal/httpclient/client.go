package httpclient

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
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

// New returns a client with the rules of this package, for requests that carry their own credentials.
func New(base http.RoundTripper) *http.Client {
	return &http.Client{Transport: &transport{plain: base, signed: base, follows: true}, CheckRedirect: checkRedirect}
}

// ErrIntercepted is wrapped by the error of a request that has not reached its route. A retry may succeed.
var ErrIntercepted = errors.New("the request was intercepted")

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

// transport applies the rules of the package to each request and its response.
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
	if err != nil {
		return nil, err
	}
	answer := "a web page"
	switch reads := req.Method == http.MethodGet || req.Method == http.MethodHead; {
	case resp.StatusCode/100 == 2 && IsPage(resp):
	case resp.StatusCode/100 == 3 && t.follows && !reads:
		to, err := req.URL.Parse(resp.Header.Get("Location"))
		if err != nil {
			to = &url.URL{}
		}
		if code := keepsMethod[resp.StatusCode]; code != 0 && route(to) == route(req.URL) {
			resp.StatusCode = code
			return resp, nil
		}
		answer = "a redirect to " + to.Host + to.EscapedPath() // The query of a login page may repeat secrets.
	default:
		return resp, nil
	}
	_ = resp.Body.Close() // Nothing was written.
	return nil, fmt.Errorf("%w by %s (%s): check the address and the credentials", ErrIntercepted, answer, resp.Status)
}

// keepsMethod has the status with which Go's client follows a redirect with the same method and body. A 303 asks for a
// GET, and is never followed.
var keepsMethod = map[int]int{301: 308, 302: 307, 307: 307, 308: 308}

// route returns the path of a URL without the prefix under which a gateway may have put the API.
func route(u *url.URL) string {
	return strings.TrimSuffix(u.Path[max(0, strings.Index(u.Path, "/api/")):], "/")
}

// IsPage reports whether the body of a response is HTML, and leaves the body unread.
func IsPage(resp *http.Response) bool {
	kind := strings.ToLower(resp.Header.Get("Content-Type"))
	if strings.Contains(kind, "ndjson") {
		return false // The first bytes of a stream may take long.
	}
	body := bufio.NewReader(resp.Body)
	resp.Body = struct {
		io.Reader
		io.Closer
	}{body, resp.Body}
	head, _ := body.Peek(1024) // The caller gets the error when it reads on.
	// Some servers declare every response as HTML, even "OK" or JSON.
	hasTags := strings.Contains(kind, "html") && bytes.Contains(head, []byte("<")) && head[0] != '{'
	return hasTags || strings.HasPrefix(http.DetectContentType(head), "text/html")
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
