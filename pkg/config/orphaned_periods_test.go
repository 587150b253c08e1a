package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestLeftDays has index tables in the local directory from before there was a bucket, and checks the warning about days that
// no period covers.
func TestLeftDays(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "loki.yaml")
	warned := func(periods string) string {
		t.Helper()
		text := "common: {path_prefix: " + dir + ", storage: {s3: {bucketnames: logs, region: here}}}\nschema_config: {configs: [" + periods + "]}"
		require.NoError(t, os.WriteFile(file, []byte(text), 0o666))
		setup, err := Load([]string{"-config.file=" + file}, noEnv)
		require.NoError(t, err)
		for _, w := range setup.Warnings {
			if strings.Contains(w, "has logs from") {
				return w
			}
		}
		return ""
	}
	const (
		directory = "{from: 2026-01-01, store: tsdb, object_store: filesystem, schema: v13, index: {prefix: index_, period: 24h}}, "
		bucket    = "{from: 2026-01-11, store: tsdb, object_store: s3, schema: v13, index: {prefix: index_, period: 24h}}"
	)
	require.Empty(t, warned(bucket))
	for _, table := range []string{"index_20463", "index_20462", "delete_requests"} { // the 10th and the 9th of January
		require.NoError(t, os.MkdirAll(filepath.Join(dir, "chunks", "index", table), 0o777))
	}
	require.Contains(t, warned(bucket), "chunks has logs from 2026-01-09 to 2026-01-10")
	require.Empty(t, warned(directory+bucket))
	require.Contains(t, warned(directory+strings.Replace(bucket, "-11", "-10", 1)), "chunks has logs from 2026-01-10 to 2026-01-10")
}

// TestWarningsAfterMoveToBucket checks that no warning calls a directory dispensable while it is in use.
func TestWarningsAfterMoveToBucket(t *testing.T) {
	const (
		period     = ", store: tsdb, schema: v13, index: {prefix: index_, period: 24h}}"
		localFirst = "{from: 2025-01-01, object_store: filesystem" + period + ", "
		deletes    = "compactor: {retention_enabled: true, delete_request_store: filesystem}\n"
		cluster    = "memberlist: {join_members: [127.0.0.1]}\n"
		rules      = "ruler: {storage: {type: local, local: {directory: DIR/chunks/rules}}}"
	)
	for name, tc := range map[string]struct {
		periods, settings     string
		dispensable, unshared bool
	}{
		"everything moved":        {dispensable: true},
		"cluster":                 {settings: cluster, dispensable: true},
		"earlier days stay":       {periods: localFirst},
		"rules stay":              {settings: rules},
		"deletes stay":            {settings: deletes},
		"deletes stay in cluster": {settings: deletes + cluster, unshared: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			require.NoError(t, os.MkdirAll(filepath.Join(dir, "chunks", "index", "index_20463"), 0o777))
			text := "common: {path_prefix: DIR, storage: {s3: {bucketnames: logs, region: here}}}\n" +
				"schema_config: {configs: [" + tc.periods + "{from: 2026-01-01, object_store: s3" + period + "]}\n"
			file := filepath.Join(dir, "loki.yaml")
			require.NoError(t, os.WriteFile(file, []byte(strings.ReplaceAll(text+tc.settings, "DIR", dir)), 0o666))

			setup, err := Load([]string{"-config.file=" + file}, noEnv)
			require.NoError(t, err)
			warnings := strings.Join(setup.Warnings, "\n")
			require.Contains(t, warnings, "Copy them with logstore migrate if you have not yet done so")
			require.Equal(t, tc.dispensable, strings.Contains(warnings, "move the directory away"), warnings)
			require.Equal(t, tc.unshared, strings.Contains(warnings, "show deleted lines"), warnings)
		})
	}
}
