package app

import (
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/stretchr/testify/require"
)

func TestFormerNamesHaveTheSameSeries(t *testing.T) {
	reg := prometheus.NewRegistry()
	promauto.With(reg).NewCounterVec(prometheus.CounterOpts{Name: "logstore_store_skipindex_cache_misses_total", Help: "Misses."}, []string{"result"}).
		WithLabelValues("missing").Add(3)
	promauto.With(reg).NewGauge(prometheus.GaugeOpts{Name: "logstore_columns_count", Help: "Columns."}).Set(7)

	w := httptest.NewRecorder()
	promhttp.HandlerFor(withFormerNames(reg), promhttp.HandlerOpts{}).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	require.Equal(t, `# HELP logstore_columns_count Columns.
# TYPE logstore_columns_count gauge
logstore_columns_count 7
# HELP logstore_store_sidecars_read_total Deprecated: same as logstore_store_skipindex_cache_misses_total.
# TYPE logstore_store_sidecars_read_total counter
logstore_store_sidecars_read_total{result="missing"} 3
# HELP logstore_store_skipindex_cache_misses_total Misses.
# TYPE logstore_store_skipindex_cache_misses_total counter
logstore_store_skipindex_cache_misses_total{result="missing"} 3
`, w.Body.String())
}

// A former name disappears if its metric is renamed again, and is exported twice if a package registers it.
func TestRenamedMetricsExistAndAreDocumented(t *testing.T) {
	a := newMonitored(t)
	page, err := os.ReadFile("../../docs/internals/versions.md")
	require.NoError(t, err)
	for name, former := range formerNames {
		require.True(t, exported(a.registry, name), name)
		require.False(t, exported(a.registry, former), former)
		both := strings.TrimPrefix(former, "logstore_") + "`.*" + strings.TrimPrefix(name, "logstore_") + "`"
		require.True(t, regexp.MustCompile(both).Match(page), "versions.md does not say that %s is now %s", former, name)
	}
}
