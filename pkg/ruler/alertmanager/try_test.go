package alertmanager

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
)

func TestTry(t *testing.T) {
	echo := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); r.URL.Path != alertsPath {
			http.Error(w, string(body), http.StatusForbidden)
		}
	}))
	defer echo.Close()
	broken := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		panic(http.ErrAbortHandler)
	}))
	defer broken.Close()

	cfg := DefaultConfig
	cfg.ExternalLabels = labels.FromStrings("cluster", "one")
	config := func(string) (Config, string, error) { return cfg, "", nil }
	tenants := NewTenants(config, prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
	_, err := tenants.Try(t.Context(), "t", Alert{})
	require.ErrorIs(t, err, ErrNotConfigured)

	withSecrets := strings.Replace(broken.URL, "//", "//u:secret@", 1) + "?t=secret"
	cfg.URLs = []string{echo.URL, echo.URL + "/other", withSecrets}
	answers, err := tenants.Try(t.Context(), "t", Alert{})
	require.NoError(t, err)
	require.Contains(t, answers, Answer{Address: echo.URL})
	errs := map[string]string{}
	for _, answer := range answers {
		errs[answer.Address] = answer.Error
	}
	require.Regexp(t, `403 Forbidden.*"cluster":"one"`, errs[echo.URL+"/other"])
	require.NotEmpty(t, errs[broken.URL])
	require.NotContains(t, errs[broken.URL], "secret")
}
