package client

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"syscall"
	"time"

	"logstore/internal/truncate"
)

// StatusError is an answer with a status other than 2xx.
type StatusError struct {
	Status int
	Path   string
	// Message is the text of the answer, at most a few hundred bytes of it.
	Message string
	// RetryAfter is the wait that the store requests, or 0.
	RetryAfter time.Duration
	// Stored is the number of lines that were stored of a rejected push, -1 if unknown.
	Stored int
}

func (e *StatusError) Error() string {
	status := strings.TrimSpace(fmt.Sprintf("%d %s", e.Status, http.StatusText(e.Status)))
	switch {
	case e.Message == "":
		return "the store answers " + status
	case strings.Contains(e.Message, "\n"):
		return e.Message // may point to a position in the query, in several lines
	}
	return fmt.Sprintf("%s (%s)", e.Message, status)
}

// maxMessage limits the text of a StatusError, in bytes.
const maxMessage = 4 << 10

func newStatusError(r Request, resp *http.Response, body []byte) *StatusError {
	e := &StatusError{Status: resp.StatusCode, Path: r.Path, RetryAfter: retryAfter(resp.Header), Stored: -1}
	if n, err := strconv.Atoi(resp.Header.Get("X-Logstore-Stored")); err == nil {
		e.Stored = n
	}
	e.Message = strings.TrimSpace(strings.ToValidUTF8(string(truncate.Prefix(body, maxMessage)), "?"))
	// Some answers have the text in JSON, those of proxies are HTML pages.
	var envelope struct{ Error, Message string }
	switch {
	case json.Unmarshal(body, &envelope) == nil && envelope.Error+envelope.Message != "":
		e.Message = envelope.Error
		if e.Message == "" {
			e.Message = envelope.Message
		}
	case strings.HasPrefix(e.Message, "<"):
		e.Message = ""
	}
	return e
}

// unreachableError is a request without an answer.
type unreachableError struct {
	address string
	err     error
}

func (e *unreachableError) Error() string {
	return fmt.Sprintf("cannot reach %s: %v", e.address, e.err)
}
func (e *unreachableError) Unwrap() error { return e.err }

// unreachable drops the URL from the error of a request: it is long, and the caller has it.
func (c *Client) unreachable(err error) error {
	var wrapped *url.Error
	if errors.As(err, &wrapped) {
		err = wrapped.Err
	}
	if errors.Is(err, context.Canceled) {
		return err
	}
	return &unreachableError{address: c.Address(), err: err}
}

// Temporary reports whether a retry may succeed.
func Temporary(err error) bool {
	var refused *StatusError
	if errors.As(err, &refused) {
		return refused.Status == http.StatusTooManyRequests || refused.Status >= 500 && refused.Status != http.StatusNotImplemented
	}
	var unreachable *unreachableError
	return errors.As(err, &unreachable) && !isCertificate(err)
}

// isCertificate reports whether client or server rejected a certificate.
func isCertificate(err error) bool {
	var authority x509.UnknownAuthorityError
	var host x509.HostnameError
	var invalid x509.CertificateInvalidError
	return errors.As(err, &authority) || errors.As(err, &host) || errors.As(err, &invalid) ||
		strings.Contains(err.Error(), "tls: ") || strings.Contains(err.Error(), "HTTP response to HTTPS client")
}

// Advise adds to an error a hint on how to solve it.
func Advise(err error) error {
	if text := cmp.Or(addressAdvice(err), advice(err)); text != "" {
		return fmt.Errorf("%w\n  %s", err, text)
	}
	return err
}

// BlamesAddress reports whether the hint of Advise is about the flag -addr.
func BlamesAddress(err error) bool { return addressAdvice(err) != "" }

func addressAdvice(err error) string {
	var refused *StatusError
	if errors.As(err, &refused) {
		return refused.addressAdvice()
	}
	var host x509.HostnameError
	var dns *net.DNSError
	switch {
	case errors.As(err, &host):
		return "the certificate is for a different host name: use that name in -addr, or set -tls-server-name"
	case err != nil && strings.Contains(err.Error(), "HTTP response to HTTPS client"):
		return "the store does not use TLS at this address: use http:// in -addr"
	case errors.As(err, &dns):
		return "check the host in -addr (LOKI_ADDR)"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "nothing is listening at this address: start the store, or set its address with -addr (LOKI_ADDR)"
	}
	return ""
}

// advice returns the hints that addressAdvice does not.
func advice(err error) string {
	var refused *StatusError
	if errors.As(err, &refused) {
		return refused.advice()
	}
	var authority x509.UnknownAuthorityError
	text := ""
	if err != nil {
		text = err.Error()
	}
	switch {
	case errors.As(err, &authority):
		return "specify the CA that signed the store's certificate with -ca-cert (LOKI_CA_CERT_PATH)"
	case strings.Contains(text, "certificate required"):
		return "the store requires a client certificate: set -cert and -key"
	case ended(err, text):
		return "the store closed the connection; if it requires a client certificate, set -cert and -key"
	case strings.Contains(text, "remote error: tls:") && strings.Contains(text, "certificate"):
		return "the store rejected the client certificate: check -cert, and which CAs the store trusts"
	case errors.Is(err, context.DeadlineExceeded):
		return "the store took too long: use a shorter time range, or raise -timeout"
	}
	return ""
}

// ended reports whether a store with TLS closed the connection. A store that requires a client certificate sends an
// alert, but it may arrive too late.
func ended(err error, text string) bool {
	return strings.Contains(text, "https://") && (errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) ||
		strings.Contains(text, "client conn could not be established"))
}

func (e *StatusError) wantsTLS() bool {
	return e.Status == http.StatusBadRequest && strings.Contains(e.Message, "HTTP request to an HTTPS server")
}

// IsTooLarge reports whether the request has more bytes than the store reads.
func (e *StatusError) IsTooLarge() bool { return e.Status == http.StatusRequestEntityTooLarge }

// RejectsLines reports whether the store has read a push and will never take some of its lines.
func (e *StatusError) RejectsLines() bool { return e.Status == http.StatusBadRequest && !e.wantsTLS() }

func (e *StatusError) addressAdvice() string {
	switch {
	case e.Status == http.StatusNotFound && strings.Contains(e.Message, "page not found"):
		return "check -addr: its path must be empty, or exactly the store's http_path_prefix"
	case e.wantsTLS():
		return "the store uses TLS: use https:// in -addr"
	}
	return ""
}

func (e *StatusError) advice() string {
	switch {
	case e.Status == http.StatusUnauthorized && strings.Contains(e.Message, "no org id"):
		return "the store requires a tenant: set one with -org-id (LOKI_ORG_ID), or set auth_enabled: false in its " +
			"configuration file,\n  where the default is true; lines that were stored without a tenant " +
			"belong to -org-id=fake"
	case e.Status == http.StatusUnauthorized:
		return "authenticate with -username and -password, or with -bearer-token-file " +
			"(LOKI_USERNAME, LOKI_PASSWORD, LOKI_BEARER_TOKEN_FILE)"
	case e.Status == http.StatusForbidden:
		return "the user lacks permission for this operation or tenant: check -username, the token and -org-id"
	case e.Status == http.StatusBadRequest && strings.Contains(e.Message, tooLong):
		return "use a shorter time range (-since, -from, -to), or raise the tenant's max_query_length"
	case e.Status == http.StatusTooManyRequests:
		return "one of the store's limits was reached: try again later, or raise the limit named in the error"
	case e.Status == http.StatusRequestEntityTooLarge:
		return "send smaller batches"
	}
	return ""
}

// Stopped reports whether somebody has stopped the query in the store. It must not be started again.
func Stopped(err error) bool {
	var refused *StatusError
	return errors.As(err, &refused) && refused.Status == http.StatusUnprocessableEntity
}
