package objstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"

	"logstore/internal/redact"
)

// RequestError is an error response of a store, or the failure to get a response.
type RequestError struct {
	// Status is the HTTP status, or 0 if there was no answer.
	Status int
	// Code and Message are from the response, such as the code SlowDown.
	Code, Message string
	// RequestID identifies the request in the store's logs.
	RequestID string
	// Err is the cause if there was no response or it could not be parsed, and ErrArchived for an archived object.
	Err error

	// Temporary is set if the same request may succeed later, and Throttled if the store has asked for fewer requests.
	Temporary bool
	Throttled bool
	// Unauthenticated is set if the store may have refused the credentials themselves, rather than the request.
	Unauthenticated bool
	// Outdated is set if the store has refused credentials that may have been renewed since.
	Outdated bool
}

// Error implements error. The causes name the end point, which may hold a token.
func (e *RequestError) Error() string { return redact.Text(e.text()) }

func (e *RequestError) text() string {
	if e.Status == 0 || e.Code == "" && e.Err != nil {
		return e.Err.Error()
	}
	text := fmt.Sprintf("HTTP %d", e.Status)
	if e.Code != "" {
		text += " " + e.Code
	}
	if e.Message != "" {
		text += ": " + e.Message
	}
	if e.RequestID != "" {
		text += " (request " + e.RequestID + ")"
	}
	return text
}

// Unwrap returns the cause.
func (e *RequestError) Unwrap() error { return e.Err }

// Errors of a body that did not arrive as it was sent.
var (
	// ErrTruncated is returned when a body is shorter than announced. It is an io.ErrUnexpectedEOF too.
	ErrTruncated = fmt.Errorf("object was truncated in transit: %w", io.ErrUnexpectedEOF)
	// ErrCorrupt is returned when a body's checksum or length is not that of the object that was put.
	ErrCorrupt = errors.New("object differs from what was uploaded")
)

// CorruptError is an ErrCorrupt with the received body.
type CorruptError struct {
	Body []byte
	// Got is the checksum of Body, and Want the checksum that was stored with the object.
	Got  string
	Want string
}

// Error implements error.
func (e *CorruptError) Error() string {
	return fmt.Sprintf("%v: got %s, want %s", ErrCorrupt, e.Got, e.Want)
}

// Unwrap makes it an ErrCorrupt.
func (e *CorruptError) Unwrap() error { return ErrCorrupt }

// ErrArchived is returned for an object that the store has archived, and that must be restored before it can be read.
var ErrArchived = errors.New("object is archived")

// ErrStalled ends a request in which no byte was transferred for too long.
var ErrStalled = errors.New("the transfer stalled")

// retryable reports whether the same request may succeed when it is retried.
func retryable(err error) bool {
	if e, ok := errors.AsType[*RequestError](err); ok {
		return e.Temporary || e.Throttled
	}
	switch {
	case errors.Is(err, ErrNotFound), errors.Is(err, ErrBadKey), errors.Is(err, context.Canceled):
		return false
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, ErrCorrupt), errors.Is(err, ErrStalled):
		return true
	}
	_, ok := errors.AsType[net.Error](err)
	return ok
}

// outdated reports whether a request may succeed with renewed credentials. Unlike a temporary failure, it is a verdict
// of the store once the retries are used up.
func outdated(err error) bool {
	e, ok := errors.AsType[*RequestError](err)
	return ok && e.Outdated
}

// IsBusy reports whether the store answered that it cannot serve the request now: it throttles, or one of its servers
// failed. Such a store is up, and will serve the request later.
func IsBusy(err error) bool {
	e, ok := errors.AsType[*RequestError](err)
	return ok && (e.Throttled || e.Temporary && (e.Status >= 500 || e.Status == http.StatusRequestTimeout))
}

// IsDenied reports whether the store has refused a request that the credentials do not allow.
func IsDenied(err error) bool {
	e, ok := errors.AsType[*RequestError](err)
	return ok && e.Status == http.StatusForbidden && !e.Unauthenticated
}

// isUnreachable reports whether a request got no response at all.
func isUnreachable(err error) bool {
	e, ok := errors.AsType[*RequestError](err)
	return ok && e.Temporary && e.Status == 0
}

// stalled reports whether a request ended because no byte moved for too long.
func stalled(err error) bool { return errors.Is(err, ErrStalled) }

// throttled reports whether the store asked for fewer requests.
func throttled(err error) bool {
	e, ok := errors.AsType[*RequestError](err)
	return ok && e.Throttled
}

// statusOf returns the value of the label status_code for a request that ended with err.
func statusOf(err error) string {
	if err == nil {
		return "200"
	}
	if e, ok := errors.AsType[*RequestError](err); ok && e.Status != 0 {
		return fmt.Sprint(e.Status)
	}
	switch {
	case errors.Is(err, ErrNotFound):
		return "404"
	case errors.Is(err, ErrBadKey):
		return "400"
	case errors.Is(err, context.Canceled):
		return "cancel"
	}
	return "error"
}
