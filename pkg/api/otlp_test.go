package api_test

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/pkg/api"
	"logstore/pkg/distributor"
	"logstore/pkg/limits"
	"logstore/pkg/push/wire"
)

type distributorFunc func(ctx context.Context, req *wire.PushRequest) error

func (f distributorFunc) Push(ctx context.Context, req *wire.PushRequest) error { return f(ctx, req) }

// TestOTLPAnswers checks that responses follow the OTLP specification: a permanently refused part is a partial success,
// only temporary errors have a status that exporters retry, and responses have the encoding of the request.
func TestOTLPAnswers(t *testing.T) {
	overrides, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	reg := prometheus.NewRegistry()
	var failure error
	a := api.New(api.DefaultConfig, api.Deps{
		Limits: overrides, Logger: slog.New(slog.DiscardHandler), Registerer: reg, Gatherer: reg, LogLevel: new(slog.LevelVar),
		Distributor: distributorFunc(func(_ context.Context, req *wire.PushRequest) error {
			require.NotZero(t, req.Entries()+len(req.Refused), "an empty request is not passed on")
			return failure
		}),
	})
	f := func(err error, org, contentType, body string, wantStatus int, wantType, want string) {
		t.Helper()
		failure = err
		r := httptest.NewRequest(http.MethodPost, "/otlp/v1/logs", strings.NewReader(body))
		r.Header.Set("Content-Type", contentType)
		r.Header.Set("X-Scope-OrgID", org)
		w := httptest.NewRecorder()
		a.ServeHTTP(w, r)
		require.Equal(t, wantStatus, w.Code, w.Body.String())
		require.Equal(t, wantType, w.Header().Get("Content-Type"))
		require.Equal(t, want, w.Body.String())
		again := wantStatus == http.StatusTooManyRequests || wantStatus == http.StatusServiceUnavailable
		require.Equal(t, again, w.Header().Get("Retry-After") != "")
	}
	const json, pb = "application/json", "application/x-protobuf"
	refused := func(status, refused, stored int) error {
		return &distributor.PushError{Status: status, Text: "why", Refused: refused, Stored: stored}
	}
	const body = `{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"timeUnixNano":"1"}]}]}]}`
	const bodyPB = "\x0a\x06\x12\x04\x12\x02\x38\x01"
	f(nil, "a", json, body, 200, json, "{}")
	f(nil, "a", pb, bodyPB, 200, pb, "")
	f(nil, "a", "application/x-www-form-urlencoded", body, 200, json, "{}") // as curl -d sends it
	f(errors.New("not asked"), "a", json, "", 200, json, "{}")
	f(errors.New("not asked"), "a", json, `{}`, 200, json, "{}")
	f(errors.New("not asked"), "a", json, `{"resourceLogs":[{"scopeLogs":[]}]}`, 200, json, "{}")
	f(errors.New("not asked"), "a", pb, "", 200, pb, "")
	f(refused(400, 2, 5), "a", json+"; charset=utf-8", body, 200, json, `{"partialSuccess":{"rejectedLogRecords":"2","errorMessage":"why"}}`)
	f(refused(400, 2, 5), "a", pb, bodyPB, 200, pb, "\x0a\x07\x08\x02\x12\x03why")
	f(refused(400, 7, 0), "a", json, body, 400, json, `{"message":"why"}`)
	f(refused(400, 7, 0), "a", pb, bodyPB, 400, pb, "\x12\x03why")
	// If a retry may succeed, the status requests one, although a part is stored.
	f(refused(429, 2, 5), "a", json, body, 429, json, `{"message":"why"}`)
	f(&distributor.PushError{Status: 503, Text: "why", RetryAfter: time.Second, Stored: 1}, "a", json, body, 503, json, `{"message":"why"}`)
	f(errors.New("why"), "a", json, body, 503, json, `{"message":"why"}`)
	f(nil, "", json, body, 401, json, `{"message":"no org id"}`)
	f(nil, "a/b", pb, bodyPB, 400, pb, "\x12\x32tenant ID 'a/b' contains unsupported character '/'")
	f(nil, "a", "text/plain", bodyPB, 400, pb, "\x12\x75content type: text/plain is not supported: the header Content-Type must be application/x-protobuf or application/json")
}
