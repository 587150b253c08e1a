package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"logstore/internal/membudget"
	"logstore/internal/redact"
	"logstore/pkg/analysis/logdiff"
	"logstore/pkg/api/mcp"
	"logstore/pkg/auth"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/distributor"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore/home"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/querier"
	"logstore/pkg/querier/schedule"
	"logstore/pkg/querier/tail"
)

// statusClientClosed is the status that proxies log when a client disconnects before its answer.
const statusClientClosed = 499

// ErrUnwritable is wrapped by the error of Deps.Ready for a directory that the process cannot write to. The answer
// names that directory, because a failed probe is often all that the operator of a container sees.
var ErrUnwritable = errors.New("cannot write")

// statusError is an error with its HTTP status.
type statusError struct {
	status     int
	text       string
	retryAfter time.Duration
	// cause may be nil.
	cause error
}

func (e *statusError) Error() string { return e.text }

func (e *statusError) Unwrap() error { return e.cause }

func badRequest(format string, args ...any) error {
	return &statusError{status: http.StatusBadRequest, text: fmt.Sprintf(format, args...)}
}

// writeError answers with the error: a short plain text that begins with the reason, since clients log only the first
// line. Without valid credentials the answer requests them.
// Exporters of OTLP get a google.rpc.Status.
func writeError(w http.ResponseWriter, r *http.Request, err error) {
	if cause := revoked(r.Context()); cause != nil {
		err = cause
	}
	if errors.Is(err, auth.ErrNoCredentials) || errors.Is(err, auth.ErrBadCredentials) {
		w.Header().Add("WWW-Authenticate", `Basic realm="logstore", charset="UTF-8"`)
		w.Header().Add("WWW-Authenticate", `Bearer realm="logstore"`)
	}
	status, text := statusOf(r, err)
	if redacted := failureText(w, status, text); !errors.Is(err, ErrUnwritable) {
		text = redacted
	}
	rec, recorded := w.(*responseRecorder)
	if isPush(r) {
		if recorded && status == statusClientClosed {
			rec.started(status) // Metrics and logs must not blame the store, whatever is sent.
		}
		status = pushStatus(r, status, err)
	}
	setRetryAfter(w, status, err)
	if refused, ok := errors.AsType[*distributor.PushError](err); ok && refused.TryOtherMember {
		w.Header().Set("Connection", "close") // A balancer of connections can then send the retry to another member.
	}
	if recorded {
		rec.err = err
		if call, ok := rec.ResponseWriter.(*grpcAnswer); ok {
			call.err = err
		}
	}
	if failsAsOTLP(r) {
		writeOTLPError(w, r, status, text)
		return
	}
	writeText(w, status, text)
}

// failureText returns the text of an internal error for clients, without the location of data. The log has the whole text.
func failureText(w http.ResponseWriter, status int, text string) string {
	if status < http.StatusInternalServerError {
		return text
	}
	if rec, ok := w.(*responseRecorder); ok {
		rec.failure = text
	}
	return redact.Places(text)
}

func setRetryAfter(w http.ResponseWriter, status int, err error) {
	if after := retryAfter(status, err); after > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(int(max(time.Second, after.Round(time.Second))/time.Second)))
	}
}

func writeText(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(text)) // the client may be disconnected
}

// statusOf maps an error to its status and text. It is the only place that does.
func statusOf(r *http.Request, err error) (int, string) {
	var known *statusError
	switch {
	case errors.As(err, &known):
		return known.status, known.text
	case errors.Is(err, auth.ErrNoCredentials), errors.Is(err, auth.ErrBadCredentials):
		return http.StatusUnauthorized, err.Error()
	case errors.Is(err, auth.ErrScope), errors.Is(err, auth.ErrTenant):
		return http.StatusForbidden, err.Error()
	case errors.Is(err, auth.ErrBusy):
		return http.StatusServiceUnavailable, err.Error()
	case errors.Is(err, tenant.ErrNoOrgID):
		return http.StatusUnauthorized, err.Error()
	case errors.Is(err, tenant.ErrTooManyOrgIDs), errors.Is(err, tenant.ErrInvalid):
		return http.StatusBadRequest, err.Error()
	case isSyntax(err), errors.Is(err, querier.ErrLimit), engine.IsBadQuery(err), errors.Is(err, mcp.ErrRefused),
		errors.Is(err, logdiff.ErrOverlap):
		return http.StatusBadRequest, err.Error()
	case errors.Is(err, querier.ErrVolumeDisabled):
		return http.StatusNotFound, err.Error()
	case errors.Is(err, home.ErrNotShared):
		return http.StatusConflict, err.Error()
	case errors.Is(err, querier.ErrQueued), errors.Is(err, schedule.ErrOutstanding):
		return http.StatusTooManyRequests, err.Error()
	case errors.Is(err, querier.ErrStopped):
		return http.StatusUnprocessableEntity, err.Error()
	case clientGone(r, err):
		return statusClientClosed, "the client closed the connection"
	case errors.Is(err, querier.ErrTimeout), errors.Is(err, context.DeadlineExceeded):
		return http.StatusGatewayTimeout, err.Error()
	case errors.Is(err, membudget.ErrTooLarge):
		return http.StatusRequestEntityTooLarge, err.Error()
	case errors.Is(err, writeapi.ErrUnavailable), errors.Is(err, tail.ErrUndeleted), errors.Is(err, membudget.ErrFull),
		errors.Is(err, completeness.ErrIncomplete), errors.Is(err, home.ErrUnsettled):
		return http.StatusServiceUnavailable, err.Error()
	}
	return http.StatusInternalServerError, err.Error()
}

func isSyntax(err error) bool {
	var e *syntax.ParseError
	return errors.As(err, &e)
}

// retryAfter returns the value of Retry-After: without it some clients retry at once and others never.
func retryAfter(status int, err error) time.Duration {
	var known *statusError
	if errors.As(err, &known) && known.retryAfter > 0 {
		return known.retryAfter
	}
	if status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable {
		return time.Second
	}
	return 0
}
