package config

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

// TestLongFiles reads files with many items of one kind: ten times as many take about ten times the memory, also if they are
// invalid.
func TestLongFiles(t *testing.T) {
	testshort.SkipMeasurement(t)
	file := filepath.Join(t.TempDir(), "config.yaml")
	load := func(text string) error {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		_, err := Load([]string{"-config.file=" + file}, nil)
		return err
	}
	overrides := func(text string) error {
		_, _, err := readTenants([]string{file}, [][]byte{[]byte(text)}, Default().Limits.Limits)
		return err
	}
	// In line, # stands for the number of the item and @ for a day of its own.
	f := func(read func(string) error, head, line, mistake string) {
		t.Helper()
		allocated := func(n int) uint64 {
			var text strings.Builder
			text.WriteString(head + "\n")
			for i := range n {
				text.WriteString(strings.NewReplacer("#", fmt.Sprint(i), "@", t0.AddDate(0, 0, i).Format(time.DateOnly)).Replace(line) + "\n")
			}
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			err := read(text.String())
			runtime.ReadMemStats(&after)
			if mistake == "" {
				require.NoError(t, err)
			} else {
				require.ErrorContains(t, err, mistake)
			}
			return after.TotalAlloc - before.TotalAlloc
		}
		allocated(10) // allocations that happen only once
		require.Less(t, allocated(1500), 15*allocated(150), head+line)
	}
	f(load, "schema_config:\n  configs:", "  - {from: @, store: tsdb, object_store: filesystem, schema: v13, index: {prefix: i_, period: 24h}}", "")
	f(load, "schema_config:\n  configs:", "  - {from: @, store: tsdb, object_store: nowhere, schema: v13, index: {prefix: i_, period: 24h}}", "nowhere")
	f(load, "limits_config:\n  retention_stream:", "  - {selector: '{a=\"#\"}', period: 24h, priority: 1}", "")
	f(load, "ruler:\n  remote_write:\n    clients:", "      c#: {url: http://localhost/#}", "")
	f(load, "memberlist:\n  join_members:", "  - h#:7946", "")
	f(load, "bloom_build:", "  a#: {b: {c: {d: 1}}}", "")
	f(load, "auth_enabled: false", "serve#: 1", "did you mean server?")
	f(load, "auth_enabled: false", "auth_enabled: false", "duplicate key")
	f(load, "limits_config:", "  ingestion_rate_m#: 1", "did you mean ingestion_rate_mb?")
	f(overrides, "overrides:", "  t#: {ingestion_rate_mb: 7, retention_stream: [{selector: '{a=\"#\"}', period: 24h, priority: 1}]}", "")
	f(overrides, "overrides:", "  t#: {ingestion_rate_m: 7}", "did you mean ingestion_rate_mb?")
	f(overrides, "overrides:", "  t#: {ingestion_rate_mb: -7}", "ingestion_rate_mb")
}

var t0 = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
