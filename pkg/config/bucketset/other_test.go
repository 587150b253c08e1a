package bucketset

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/pkg/config"
)

// TestOther opens buckets by their names. Opening sends no request.
func TestOther(t *testing.T) {
	dir := t.TempDir()
	const text = `
schema_config:
  configs:
    - {from: 2024-01-01, store: tsdb, object_store: s3, schema: v13, index: {prefix: index_, period: 24h}}
storage_config:
  object_prefix: prod
  aws: {s3: "http://key:secret@127.0.0.1:1/logs", region: us-east-1}
`
	file := filepath.Join(dir, "config.yaml")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	setup, err := config.Load([]string{"-config.file=" + file}, func(string) (string, bool) { return "", false })
	require.NoError(t, err)

	for title, c := range map[string]struct{ name, failure string }{
		"another bucket":   {name: "s3 http://127.0.0.1:1/rules under prod/"},
		"another prefix":   {name: "s3 http://127.0.0.1:1/logs under a/b/"},
		"another endpoint": {name: "s3 https://127.0.0.1:2/path/logs"},
		"several buckets":  {name: "s3 http://127.0.0.1:1/one, s3 http://127.0.0.1:1/two"},
		"a directory":      {name: "filesystem " + dir + " under prod/"},
		"no directory":     {name: "filesystem " + filepath.Join(dir, "gone"), failure: "no such file"},
		"another kind":     {name: "gcs logs", failure: "storage_config.aws has no credentials for gcs logs"},
		"no endpoint":      {name: "s3 logs", failure: "do not point to s3 logs"},
	} {
		t.Run(title, func(t *testing.T) {
			b, err := New(setup.Config, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
			require.NoError(t, err)
			other, err := b.Other(c.name, "s3")
			if c.failure != "" {
				require.ErrorContains(t, err, c.failure)
				return
			}
			require.NoError(t, err)
			require.Equal(t, c.name, other.Bucket.Name())
		})
	}
}
