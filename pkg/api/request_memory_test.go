package api_test

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/api"
	"logstore/pkg/limits"
	"logstore/pkg/querier"
)

func TestFormsAndMatchersCountAsMemory(t *testing.T) {
	overrides, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	memory, registry := membudget.New(4<<20, 4<<20), prometheus.NewRegistry()
	q, err := querier.New(querier.DefaultConfig, querier.Deps{
		Limits:     overrides,
		Logger:     slog.New(slog.DiscardHandler),
		Registerer: registry,
	})
	require.NoError(t, err)
	a := api.New(api.DefaultConfig, api.Deps{
		Querier:    q,
		Limits:     overrides,
		Memory:     memory,
		Logger:     slog.New(slog.DiscardHandler),
		Registerer: registry,
		Gatherer:   registry,
	})
	f := func(want int, expr string, padding int) {
		t.Helper()
		form := url.Values{"query": {"{a=~`" + expr + "`}"}, "padding": {strings.Repeat("x", padding)}}
		r := httptest.NewRequest(http.MethodPost, "/loki/api/v1/format_query", strings.NewReader(form.Encode()))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		r.Header.Set("X-Scope-OrgID", "a")
		w := httptest.NewRecorder()
		a.ServeHTTP(w, r)
		require.Equal(t, want, w.Code, "%.200s", w.Body)
	}
	f(http.StatusOK, strings.Repeat("[ab]{999}", 10), 0)
	f(http.StatusBadRequest, strings.Repeat("[ab]{999}", 40), 0)
	f(http.StatusRequestEntityTooLarge, "a", 2<<20)

	other := memory.Open()
	defer other.Close()
	require.NoError(t, other.Take(4<<20))
	f(http.StatusOK, "[ab]{999}", 100_000)
	go func() {
		for memory.Waiting() == 0 && t.Context().Err() == nil {
			time.Sleep(time.Millisecond)
		}
		other.Close()
	}()
	f(http.StatusOK, strings.Repeat("[ab]{999}", 10), 0)
	require.Zero(t, memory.Used(), "the request has waited for the other one")
}
