package app

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/pkg/cache"
	"logstore/pkg/config"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/querier/fanout"
)

// configured returns a process that has only its settings.
func configured(t *testing.T, text string) *App {
	t.Helper()
	file := filepath.Join(t.TempDir(), "config.yaml")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	setup, err := config.Load([]string{"-config.file=" + file}, os.LookupEnv)
	require.NoError(t, err)
	a := &App{cfg: setup.Config, logger: slog.New(slog.DiscardHandler), registry: prometheus.NewRegistry()}
	a.set, err = componentconfig.New(setup.Config, componentconfig.ThisHost())
	require.NoError(t, err)
	return a
}

// Results without the ingesters' memory, or without the bucket, are not cached.
func TestKeepable(t *testing.T) {
	require.NotNil(t, configured(t, "{}").cacheVersions(&fanout.DataVersions{}))
	require.Nil(t, configured(t, "querier: {query_store_only: true}").cacheVersions(&fanout.DataVersions{}))
	require.Nil(t, configured(t, "querier: {query_ingester_only: true}").cacheVersions(&fanout.DataVersions{}))
}

func TestCaches(t *testing.T) {
	a := configured(t, "query_range: {results_cache: {compression: snappy}}")
	require.NoError(t, a.newCaches())
	require.IsType(t, cache.Compressed{}, a.caches.results)
	require.IsType(t, &cache.Local{}, a.caches.volume)
	// The cache of written chunks may be of any kind.
	for text, want := range map[string]bool{
		"{}": false,
		"chunk_store_config: {write_dedupe_cache_config: {embedded_cache: {enabled: true}}}":              true,
		"chunk_store_config: {write_dedupe_cache_config: {redis: {endpoint: a}}}":                         true,
		"chunk_store_config: {write_dedupe_cache_config: {memcached_client: {addresses: '127.0.0.1:1'}}}": true,
	} {
		a := configured(t, text)
		require.NoError(t, a.newCaches())
		require.Equal(t, want, storeCache(a.caches.written) != nil, text)
	}
}
