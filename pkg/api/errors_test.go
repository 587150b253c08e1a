package api_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/internal/redact"
	"logstore/pkg/api"
	"logstore/pkg/limits"
)

// TestFailuresNameNoBucket checks that clients get errors without addresses, which only the log has.
func TestFailuresNameNoBucket(t *testing.T) {
	overrides, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	reg := prometheus.NewRegistry()
	var log bytes.Buffer
	notReady := errors.New("cannot list http://minio.internal:9000/logs: dial tcp 10.0.0.7:9000: refused")
	a := api.New(api.DefaultConfig, api.Deps{
		Limits: overrides, Logger: slog.New(slog.NewTextHandler(&log, nil)), Registerer: reg, Gatherer: reg, LogLevel: new(slog.LevelVar),
		Ready: func() error { return notReady },
	})
	w := httptest.NewRecorder()
	a.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/ready", nil))
	require.Equal(t, http.StatusServiceUnavailable, w.Code)
	require.Equal(t, "cannot list <redacted>: dial tcp <redacted>: refused", w.Body.String())
	require.Contains(t, log.String(), "minio.internal:9000/logs")

	redact.AddDirectory("/srv/unwritable")
	f := func(err error, want string) {
		t.Helper()
		notReady = err
		log.Reset()
		w := httptest.NewRecorder()
		a.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/ready", nil))
		require.Equal(t, want, w.Body.String())
		require.Contains(t, log.String(), err.Error())
	}
	f(errors.New("/srv/unwritable is full"), "<redacted> is full")
	f(fmt.Errorf("%w to /srv/unwritable", api.ErrUnwritable), api.ErrUnwritable.Error()+" to /srv/unwritable")
}
