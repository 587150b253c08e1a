package bucketset

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/pkg/config"
)

// storage_prefix is a directory, as in Loki. Earlier releases put it before each key without a slash, and a store that
// has logs or rules there keeps that prefix.
func TestStoragePrefix(t *testing.T) {
	for name, c := range map[string]struct{ prefix, existing, logs, rules string }{
		"new":             {"p", "", "p/k", "p/r"},
		"slashes":         {"/p/", "", "p/k", "p/r"},
		"logs of Loki":    {"p", "p/index/index_1/f", "p/k", "p/r"},
		"only a lock":     {"p", "p__logstore__/compactor/lock/1", "p/k", "p/r"},
		"a neighbour":     {"p", "prod/index/index_1/f", "p/k", "p/r"},
		"former logs":     {"p", "pindex/index_1/f", "pk", "p/r"},
		"former rules":    {"p", "prules/fake/a/b", "p/k", "pr"},
		"its own slashes": {"p/", "p/index/index_1/f", "p/k", "p/r"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			if c.existing != "" {
				writeFile(t, "b/"+c.existing, "x")
			}
			store := "{storage_prefix: " + c.prefix + ", filesystem: {dir: b}}"
			text := "storage_config: {use_thanos_objstore: true, object_store: " + store + "}\nruler_storage: " + store
			require.NoError(t, os.WriteFile("loki.yaml", []byte(text), 0o600))
			setup, err := config.Load([]string{"-config.file=loki.yaml"}, os.LookupEnv)
			require.NoError(t, err)
			var log strings.Builder
			buckets, err := New(setup.Config, slog.New(slog.NewTextHandler(&log, nil)), prometheus.NewRegistry())
			require.NoError(t, err)

			logs, _, err := buckets.Get("filesystem")
			require.NoError(t, err)
			require.NoError(t, logs.Put(t.Context(), "k", []byte("x")))
			require.FileExists(t, "b/"+c.logs)

			where, _, err := setup.Config.RulerStore()
			require.NoError(t, err)
			rules, err := buckets.Rules(where)
			require.NoError(t, err)
			require.NoError(t, rules.Put(t.Context(), "r", []byte("x")))
			require.FileExists(t, "b/"+c.rules)

			require.Equal(t, strings.HasPrefix(name, "former"), strings.Contains(log.String(), "former object prefix"))
			require.NoError(t, buckets.Close())
		})
	}
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
}

// openBuckets opens the stores of a configuration in the working directory.
func openBuckets(t *testing.T, text string) *Buckets {
	t.Helper()
	require.NoError(t, os.WriteFile("loki.yaml", []byte(text), 0o600))
	setup, err := config.Load([]string{"-config.file=loki.yaml"}, os.LookupEnv)
	require.NoError(t, err)
	buckets, err := New(setup.Config, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, buckets.Close()) })
	return buckets
}

// object_prefix is a directory, too, for the stores of the legacy blocks and for the named ones among them.
func TestObjectPrefix(t *testing.T) {
	for name, c := range map[string]struct{ prefix, existing, want string }{
		"new":          {"p", "", "p/k"},
		"slashes":      {"/p/q/", "", "p/q/k"},
		"logs of Loki": {"p", "p/index/index_1/f", "p/k"},
		"former logs":  {"p", "pindex/index_1/f", "pk"},
	} {
		for _, store := range []string{"filesystem", "mine"} {
			t.Run(name+"/"+store, func(t *testing.T) {
				t.Chdir(t.TempDir())
				if c.existing != "" {
					writeFile(t, "b/"+c.existing, "x")
				}
				logs, _, err := openBuckets(t, "storage_config: {object_prefix: "+c.prefix+
					", filesystem: {directory: b}, named_stores: {filesystem: {mine: {directory: b}}}}").Get(store)
				require.NoError(t, err)
				require.NoError(t, logs.Put(t.Context(), "k", []byte("x")))
				require.FileExists(t, "b/"+c.want)
			})
		}
	}
}
