package client

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"logstore/internal/backoff"
	"logstore/internal/httpclient"
	"logstore/internal/redact"
	"logstore/pkg/logql/searchexpr"
)

// Config has the address of the store and the credentials.
type Config struct {
	// Address is a URL, with the prefix of all paths, if any. A host and port without a scheme means http.
	Address string
	// Tenant is sent as X-Scope-OrgID if it is not empty.
	Tenant string
	// At most one of user, token and token file may be given. The file is read for each request: tokens are renewed.
	Username, Password string
	BearerToken        string
	BearerTokenFile    string
	// AuthHeader is the header for the credentials; empty: Authorization.
	AuthHeader string
	// Headers are sent with every request.
	Headers http.Header
	TLS     *tls.Config // nil: the system's CAs
	// ProxyURL is the proxy to use; empty: that of the environment.
	ProxyURL string
	// Direct ignores the proxy of the environment.
	Direct bool
	// Timeout limits each attempt of a request; 0: no limit.
	Timeout time.Duration
	// Retries is the number of retries, with exponential backoff from MinBackoff to MaxBackoff.
	Retries                int
	MinBackoff, MaxBackoff time.Duration
	// Notify is called before each retry with the error, if it is not nil.
	Notify func(reason error, pause time.Duration)
	// Warn is called for each warning of each answer, if it is not nil. Concurrent requests call it concurrently.
	Warn func(warning string)
}

// DefaultConfig returns the defaults.
func DefaultConfig() Config {
	return Config{
		Address: "http://localhost:3100", Timeout: 6 * time.Minute, Retries: 3,
		MinBackoff: 200 * time.Millisecond, MaxBackoff: 10 * time.Second,
	}
}

// maxAnswer limits the body of an answer, in bytes.
const maxAnswer = 2 << 30

// Client sends requests to one store. It is safe for concurrent use.
type Client struct {
	cfg  Config
	base *url.URL
	http *http.Client
	// socket uses only HTTP/1.1, for websockets.
	socket *http.Client
	// zone is set by In.
	zone *time.Location
}

// WithScheme returns an address as a URL: the default scheme is http.
func WithScheme(address string) string {
	if strings.Contains(address, "://") {
		return address
	}
	return "http://" + address
}

// New checks the configuration. It sends nothing.
func New(cfg Config) (*Client, error) {
	if cfg.Warn == nil {
		cfg.Warn = func(string) {}
	}
	c := &Client{cfg: cfg}
	base, err := url.Parse(WithScheme(cfg.Address))
	switch {
	case err != nil:
		return nil, errors.New("the address is not a URL such as http://localhost:3100") // the text may hold a password
	case base.Scheme != "http" && base.Scheme != "https", base.Host == "":
		return nil, fmt.Errorf("the address %s is not a URL such as http://localhost:3100",
			redact.URL(WithScheme(cfg.Address)))
	}
	if base.User != nil {
		if cfg.Username != "" || cfg.BearerToken != "" || cfg.BearerTokenFile != "" {
			return nil, errors.New("the address contains a user name, and a user or bearer token is also set: use " +
				"only one of them")
		}
		c.cfg.Username = base.User.Username()
		c.cfg.Password, _ = base.User.Password()
		base.User = nil
	}
	base.Path, base.RawQuery, base.Fragment = strings.TrimRight(base.Path, "/"), "", ""
	c.base = base
	if (c.cfg.Username != "" && (cfg.BearerToken != "" || cfg.BearerTokenFile != "")) || (cfg.BearerToken != "" && cfg.BearerTokenFile != "") {
		return nil, errors.New("only one of user, bearer token and bearer token file may be given")
	}
	return c, c.transports()
}

// Address returns the URL of the store, without credentials.
func (c *Client) Address() string { return c.base.String() }

// Tenant returns the configured tenant; empty: the user's own, or that of a store with one.
func (c *Client) Tenant() string { return c.cfg.Tenant }

func (c *Client) transports() error {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.TLSClientConfig = c.cfg.TLS
	t.MaxIdleConnsPerHost = 16
	if c.cfg.Direct {
		t.Proxy = nil
	}
	if c.cfg.ProxyURL != "" {
		proxy, err := url.Parse(c.cfg.ProxyURL)
		if err != nil {
			return errors.New("invalid proxy URL: check -proxy-url (LOKI_HTTP_PROXY_URL)")
		}
		t.Proxy = http.ProxyURL(proxy)
	}
	c.http = httpclient.New(t)
	plain := t.Clone()
	plain.ForceAttemptHTTP2 = false
	plain.TLSNextProto = map[string]func(string, *tls.Conn) http.RoundTripper{}
	c.socket = &http.Client{Transport: plain}
	return nil
}

// WithoutRetries returns a client that makes one attempt of each request, for a caller with its own retries.
func (c *Client) WithoutRetries() *Client {
	once := *c
	once.cfg.Retries = 0
	return &once
}

// Request is a request below the store's address.
type Request struct {
	Method string
	// Path begins with a slash; its parts are escaped where needed.
	Path  string
	Query url.Values
	Body  []byte
	// Header is added to the configured headers.
	Header http.Header
}

// asFormIfLong moves a query with the values of a subsearch into the body, since proxies refuse long addresses.
func (r Request) asFormIfLong() Request {
	const longestAddress = 4000
	if r.Method != http.MethodGet || !strings.Contains(r.Query.Get("query"), searchexpr.FoundMark) {
		return r
	}
	form := r.Query.Encode()
	if len(form) <= longestAddress {
		return r
	}
	header := http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}
	maps.Copy(header, r.Header)
	return Request{Method: http.MethodPost, Path: r.Path, Body: []byte(form), Header: header}
}

// Do sends a request, with the configured retries, and returns the body of a 2xx answer. The body belongs to the
// caller.
func (c *Client) Do(ctx context.Context, r Request) (body []byte, header http.Header, err error) {
	for try := 0; ; try++ {
		body, header, err = c.once(ctx, r)
		if err == nil || try >= c.cfg.Retries || !Temporary(err) || ctx.Err() != nil {
			return body, header, err
		}
		pause := c.Pause(try, err)
		if c.cfg.Notify != nil {
			c.cfg.Notify(err, pause)
		}
		if err := backoff.Sleep(ctx, pause); err != nil {
			return nil, nil, err
		}
	}
}

// Pause returns the wait before a retry: the Retry-After of the store, or exponential backoff.
func (c *Client) Pause(try int, err error) time.Duration {
	var refused *StatusError
	if errors.As(err, &refused) && refused.RetryAfter > 0 {
		return min(refused.RetryAfter, c.cfg.MaxBackoff)
	}
	return backoff.Delay(c.cfg.MinBackoff, c.cfg.MaxBackoff, try)
}

func (c *Client) once(ctx context.Context, r Request) ([]byte, http.Header, error) {
	if c.cfg.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.cfg.Timeout)
		defer cancel()
	}
	resp, err := c.send(ctx, r)
	if err != nil {
		return nil, nil, err
	}
	body, err := c.readBody(resp)
	if err != nil {
		return nil, nil, err
	}
	for _, warning := range readWarnings(body) {
		c.cfg.Warn(warning)
	}
	return body, resp.Header, nil
}

// send makes one attempt of a request, and returns a 2xx response, whose body the caller must close.
func (c *Client) send(ctx context.Context, r Request) (*http.Response, error) {
	r = r.asFormIfLong()
	req, err := http.NewRequestWithContext(ctx, r.Method, c.url(r.Path, r.Query), bytes.NewReader(r.Body))
	if err != nil {
		return nil, err
	}
	if err := c.setHeaders(req.Header); err != nil {
		return nil, err
	}
	maps.Copy(req.Header, r.Header)
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, c.unreachable(err)
	}
	if resp.StatusCode/100 == 2 {
		return resp, nil
	}
	body, err := c.readBody(resp)
	if err != nil {
		return nil, err
	}
	return nil, newStatusError(r, resp, body)
}

func (c *Client) readBody(resp *http.Response) ([]byte, error) {
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err != nil {
		return nil, c.unreachable(err)
	}
	return body, nil
}

func (c *Client) url(path string, query url.Values) string {
	u := c.base.String() + path
	if len(query) > 0 {
		u += "?" + query.Encode()
	}
	return u
}

// setHeaders adds the tenant and the credentials.
func (c *Client) setHeaders(h http.Header) error {
	h.Set("User-Agent", "logstore")
	if c.cfg.Tenant != "" {
		h.Set("X-Scope-OrgID", c.cfg.Tenant)
	}
	for name, values := range c.cfg.Headers {
		h[http.CanonicalHeaderKey(name)] = values
	}
	token := c.cfg.BearerToken
	if c.cfg.BearerTokenFile != "" {
		text, err := os.ReadFile(c.cfg.BearerTokenFile)
		if err != nil {
			return fmt.Errorf("cannot read the bearer token: %w", err)
		}
		token = strings.TrimSpace(string(text))
	}
	name := c.cfg.AuthHeader
	if name == "" {
		name = "Authorization"
	}
	switch {
	case token != "":
		h.Set(name, "Bearer "+token)
	case c.cfg.Username != "":
		r := http.Request{Header: http.Header{}}
		r.SetBasicAuth(c.cfg.Username, c.cfg.Password)
		h.Set(name, r.Header.Get("Authorization"))
	}
	return nil
}

// get fetches a path and decodes its JSON.
func (c *Client) get(ctx context.Context, path string, query url.Values, into any) error {
	return c.fetch(ctx, Request{Method: http.MethodGet, Path: path, Query: query}, into)
}

func (c *Client) fetch(ctx context.Context, r Request, into any) error {
	body, _, err := c.Do(ctx, r)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(body, into); err != nil {
		return fmt.Errorf("cannot read the response from %s%s (is it a log store?): %w", c.Address(), r.Path, err)
	}
	return nil
}

// retryAfter reads the header of this name, in seconds.
func retryAfter(h http.Header) time.Duration {
	seconds, err := strconv.Atoi(h.Get("Retry-After"))
	if err != nil || seconds < 0 {
		return 0
	}
	return time.Duration(seconds) * time.Second
}
