package config

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
)

func TestOverridesOfTheConformanceRun(t *testing.T) {
	const file = "testdata/loki/conformance-loki-limits-overrides.yaml"
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	defaults := limits.DefaultLimits()
	defaults.DiscoverLogLevels = false
	tenants := map[string]limits.Limits{}
	ignored, err := readOverrides(file, text, defaults, tenants)
	require.NoError(t, err)
	require.Empty(t, ignored)
	require.Len(t, tenants, 18)
	require.InDelta(t, 0.0001, tenants["lim-rate"].IngestionRateMB, 1e-12)
	require.False(t, tenants["lim-rate"].DiscoverLogLevels, "the rest is the defaults'")
	require.Equal(t, 2100, tenants["lim-block"].BlockIngestionUntil.Year())
	require.Equal(t, 200, tenants["lim-block-silent"].BlockIngestionStatusCode)
	require.Equal(t, 7*day, tenants["lim-old"].RejectOldSamplesMaxAge)
	otlp := tenants["lim-otlp"].OTLPConfig
	require.True(t, otlp.SeverityTextAsLabel)
	rules, err := otlp.Compile()
	require.NoError(t, err)
	require.Equal(t, limits.OTLPIndexLabel, rules.Resource("team"))
	require.Equal(t, limits.OTLPDrop, rules.Resource("secret"))
	require.Equal(t, limits.OTLPIndexLabel, rules.Resource("service.name"))
	require.Equal(t, limits.OTLPDrop, rules.Log("noise.x"))
}

func TestBadOverrides(t *testing.T) {
	f := func(text, want string) {
		t.Helper()
		_, err := readOverrides("o.yaml", []byte(text), limits.DefaultLimits(), map[string]limits.Limits{})
		require.EqualError(t, err, want)
	}
	f("overrides: {a: {max_line_sise: 1}}", "o.yaml:1:17: overrides.a.max_line_sise: unknown key, did you mean max_line_size?")
	f("overrides: {a: {max_line_size: x}}",
		`o.yaml:1:32: overrides.a.max_line_size: "x" is not allowed, expected a size such as 4MB, 256KB or a number of bytes`)
	f("overrides: {a: {retention_period: 1h}}", "o.yaml:1:35: overrides.a.retention_period: 1h0m0s is less than 24h (0 keeps everything)")
	f("override: {}", "o.yaml:1:1: override: unknown key, did you mean overrides?")
	f("# the wrong file\nruntime_config: {file: o.yaml}\nserver: {}\nlimits_config: {}",
		"o.yaml:3:1: server: this key belongs in the main configuration file: a runtime file contains per-tenant limits, under overrides")
	f("overrides: {a: {}, a: {}}", "o.yaml:1:20: overrides.a: duplicate key, first defined in line 1")
}

func newRuntime(t *testing.T, period time.Duration, files ...string) (*Runtime, *limits.Overrides, *lockedLog) {
	t.Helper()
	setup, err := Load([]string{"-runtime-config.file=" + strings.Join(files, ","), "-runtime-config.reload-period=" + period.String()}, noEnv)
	require.NoError(t, err)
	overrides, err := limits.New(setup.Config.Limits.Limits)
	require.NoError(t, err)
	var out lockedLog
	log := slog.New(slog.NewTextHandler(&out, nil))
	return NewRuntime(setup.Config, overrides, log, prometheus.NewRegistry()), overrides, &out
}

func TestRuntimeReloads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "overrides.yaml")
		write := func(text string) { require.NoError(t, os.WriteFile(file, []byte(text), 0o600)) }
		write("overrides: {a: {max_line_size: 1KB}, b: }\nconfigs: {a: {log_push_request: true}}")
		r, overrides, out := newRuntime(t, 10*time.Second, file)
		require.NoError(t, r.Load())
		require.Equal(t, 1024, overrides.For("a").MaxLineSize)
		require.Equal(t, overrides.Defaults().MaxLineSize, overrides.For("b").MaxLineSize)
		require.Contains(t, out.String(), "keys=configs")

		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- r.Run(ctx) }()
		write("overrides: {a: {max_line_size: 2KB}}")
		time.Sleep(9 * time.Second)
		synctest.Wait()
		require.Equal(t, 1024, overrides.For("a").MaxLineSize)
		time.Sleep(2 * time.Second)
		synctest.Wait()
		require.Equal(t, 2048, overrides.For("a").MaxLineSize)

		write("overrides: {a: {max_line_size: nonsense}}")
		time.Sleep(10 * time.Second)
		synctest.Wait()
		require.Equal(t, 2048, overrides.For("a").MaxLineSize, "the last good one holds")
		require.Contains(t, out.String(), "not reloaded")
		require.Zero(t, testutil.ToFloat64(r.metrics.successful))

		require.NoError(t, os.Remove(file))
		time.Sleep(10 * time.Second)
		synctest.Wait()
		require.Equal(t, 2048, overrides.For("a").MaxLineSize)

		// The file is being written while it is read.
		time.Sleep(8*time.Second + 700*time.Millisecond)
		write("overrides: {a: {max_line_size: 3KB}}")
		time.Sleep(500 * time.Millisecond)
		write("overrides: {a: {max_line_size: 3KB}} # and")
		time.Sleep(500 * time.Millisecond)
		synctest.Wait()
		require.Equal(t, 2048, overrides.For("a").MaxLineSize)
		time.Sleep(10 * time.Second)
		synctest.Wait()
		require.Equal(t, 3072, overrides.For("a").MaxLineSize)

		write("")
		time.Sleep(11 * time.Second)
		synctest.Wait()
		require.Same(t, overrides.Defaults(), overrides.For("a"))
		require.Contains(t, out.String(), "runtime configuration has no overrides any more")
		require.Equal(t, 1.0, testutil.ToFloat64(r.metrics.successful))
		cancel()
		require.NoError(t, <-done)
	})
}

func TestRuntimeMergesFiles(t *testing.T) {
	dir := t.TempDir()
	one, two := filepath.Join(dir, "1.yaml"), filepath.Join(dir, "2.yaml")
	require.NoError(t, os.WriteFile(one, []byte("overrides: {a: {max_line_size: 1KB, max_query_series: 7}}"), 0o600))
	require.NoError(t, os.WriteFile(two, []byte("overrides: {a: {max_line_size: 2KB}}"), 0o600))
	r, overrides, _ := newRuntime(t, time.Second, one, two)
	require.NoError(t, r.Load())
	require.Equal(t, 2048, overrides.For("a").MaxLineSize)
	require.Equal(t, 7, overrides.For("a").MaxQuerySeries)
}

func TestRuntimeWithoutAFile(t *testing.T) {
	r, _, _ := newRuntime(t, time.Second)
	require.NoError(t, r.Load())
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	require.NoError(t, r.Run(ctx))

	r, _, _ = newRuntime(t, time.Second, "none.yaml")
	require.ErrorContains(t, r.Load(), "cannot load runtime configuration: ")
}

// lockedLog is a log that a test reads while another goroutine may write to it.
type lockedLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lockedLog) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *lockedLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

func TestUnreadLimitsOfTenantsAreReported(t *testing.T) {
	for text, want := range map[string]string{
		"s3_sse_kms_key_id: key":                                  "s3_sse_kms_key_id",
		"shard_streams: {time_sharding_enabled: true}":            "shard_streams.time_sharding_enabled",
		"ruler_remote_write_queue_retry_on_ratelimit: false":      "ruler_remote_write_queue_retry_on_ratelimit",
		"ruler_remote_write_queue_retry_on_ratelimit: true":       "",
		"ruler_alertmanager_config: {enable_alertmanager_v2: no}": "ruler_alertmanager_config.enable_alertmanager_v2",
		"allow_deletes: true":                                     "allow_deletes",
		"max_line_size: 1KB":                                      "",
	} {
		c := Default()
		c.AuthEnabled, c.RuntimeConfig.File = true, filepath.Join(t.TempDir(), "overrides.yaml")
		require.NoError(t, os.WriteFile(c.RuntimeConfig.File, []byte("overrides: {a: {}, a.b: {"+text+"}}"), 0o600))
		_, warnings, err := c.CheckOverrides()
		require.NoError(t, err)
		if want != "" {
			want = "overrides.a.b." + want + " in the runtime file has no effect"
		}
		require.Equal(t, want, strings.Join(warnings, "\n"))
	}
}

func TestKeysWithoutEffectAreLoggedWhenTheyChange(t *testing.T) {
	file := filepath.Join(t.TempDir(), "overrides.yaml")
	r, _, out := newRuntime(t, time.Second, file)
	text := "overrides:\n"
	warningsAfter := func(more string) int {
		text += more
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		require.NoError(t, r.Load())
		return strings.Count(out.String(), "keys have no effect")
	}
	require.Zero(t, warningsAfter(""))
	for i := range 30 {
		text += fmt.Sprintf("  t%d: {s3_sse_kms_key_id: hush}\n", i)
	}
	require.Equal(t, 1, warningsAfter(""))
	require.Contains(t, out.String(), "and 20 more")
	require.Equal(t, 1, warningsAfter("  y: {max_line_size: 1KB}\n"))
	require.Equal(t, 2, warningsAfter("  z: {s3_sse_type: SSE-S3}\n"))
	require.Contains(t, out.String(), "overrides.z.s3_sse_type")
	require.NotContains(t, out.String(), "hush")
}

func TestTextAfterTheRuntimeDocumentIsReported(t *testing.T) {
	text := []byte("  overrides:\na: {}\n")
	_, ignored, err := readTenants([]string{"o.yaml"}, [][]byte{text}, limits.DefaultLimits())
	require.NoError(t, err)
	require.Contains(t, strings.Join(ignored, ""), "syntax error at o.yaml")
}

func TestNoRuntimeFileIsNoFailedReload(t *testing.T) {
	r := NewRuntime(&Config{}, nil, nil, nil)
	require.NoError(t, r.Load())
	require.Equal(t, 1.0, testutil.ToFloat64(r.metrics.successful))
}
