package componentconfig

import (
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A schema_config with which days with logs would not be found is rejected, and one that only adds to them is not.
func TestKept(t *testing.T) {
	const (
		old  = "{from: 2024-01-01, store: boltdb-shipper, object_store: filesystem, schema: v12, index: {prefix: index_, period: 24h}}"
		next = "{from: 2026-03-10, store: tsdb, object_store: filesystem, schema: v13, index: {prefix: index_, period: 24h}}"
	)
	now := time.Date(2026, 3, 10, 12, 0, 0, 0, time.UTC)
	dir := t.TempDir()
	with := func(periods ...string) *Settings {
		return of(t, "common: {path_prefix: "+dir+"}\nschema_config: {configs: ["+strings.Join(periods, ", ")+"]}")
	}
	tsdb := strings.Replace(old, "boltdb-shipper", "tsdb", 1)
	require.NoError(t, with(tsdb).checkSchemaHistory(now), "there are no logs yet")
	require.NoError(t, with(old).SaveSchemaHistory(now, time.Time{}, slog.New(slog.DiscardHandler)))

	require.NoError(t, with(old).checkSchemaHistory(now))
	require.NoError(t, with(old, next).checkSchemaHistory(now), "a period may begin today")
	require.ErrorContains(t, with(old, strings.Replace(next, "index_", "other_", 1)).checkSchemaHistory(now), "logs from 2026-03-10 on")
	require.NoError(t, with(strings.Replace(old, "2024", "2025", 1)).checkSchemaHistory(now), "there were no logs then")
	for _, changed := range []string{
		tsdb, strings.Replace(old, "v12", "v13", 1), strings.Replace(old, "index_", "other_", 1), strings.Replace(old, "2024-01-01", "2026-03-08", 1),
	} {
		require.ErrorContains(t, with(changed).checkSchemaHistory(now), "logs from 2026-03-03 on", changed)
	}
	require.ErrorContains(t, with(old, strings.Replace(next, "10", "09", 1)).checkSchemaHistory(now), "logs from 2026-03-09 onwards were written with store: boltdb-shipper")

	require.NoError(t, with(old, next).SaveSchemaHistory(now.Add(day), time.Time{}, slog.New(slog.DiscardHandler)))
	require.ErrorContains(t, with(old).checkSchemaHistory(now.Add(day)), "from 2026-03-10 onwards were written with store: tsdb")
	_, err := Check(with(old).cfg, host)
	require.ErrorContains(t, err, "loki.yaml:2:26: schema_config.configs: logs from")

	// A tsdb index does not record that chunks of schema v11 have other keys than those of v13, and rows of v9 cannot be read
	// as rows of another schema.
	for before, found := range map[string]bool{
		strings.Replace(tsdb, "v12", "v11", 1): false, strings.Replace(old, "v12", "v9", 1): false, strings.Replace(old, "v12", "v11", 1): true,
	} {
		require.NoError(t, os.Remove(dir+"/schema.json"))
		require.NoError(t, with(before).SaveSchemaHistory(now, time.Time{}, slog.New(slog.DiscardHandler)))
		require.Equal(t, found, with(before, next).checkSchemaHistory(now) == nil, before)
	}
	require.NoError(t, os.Remove(dir+"/schema.json"))
	_, err = Check(with(old).cfg, host)
	require.NoError(t, err)
}

// Peers that still have the old periods would look for today's new chunks under the old keys.
func TestClusterKeepsTheKeysOfToday(t *testing.T) {
	const period = "{from: %s, store: %s, object_store: filesystem, schema: %s, index: {prefix: index_, period: 24h}}"
	now := time.Date(2026, 3, 10, 12, 0, 0, 0, time.UTC)
	dir := t.TempDir()
	check := func(from, version string) (*Settings, error) {
		s := of(t, "common: {path_prefix: "+dir+", ring: {kvstore: {store: memberlist}}}\nschema_config: {configs: ["+
			fmt.Sprintf(period+", "+period, "2024-01-01", "boltdb-shipper", "v11", from, "tsdb", version)+"]}")
		return s, s.checkSchemaHistory(now)
	}
	changed, err := check("2026-03-10", "v13")
	require.NoError(t, err, "a member without the file starts")
	tomorrow, _ := check("2026-03-11", "v13")
	require.NoError(t, tomorrow.SaveSchemaHistory(now, time.Time{}, slog.New(slog.DiscardHandler)))

	require.NoError(t, tomorrow.checkSchemaHistory(now))
	require.ErrorContains(t, changed.checkSchemaHistory(now), "begin tomorrow (from: 2026-03-11)")
	_, err = check("2026-03-10", "v11")
	require.NoError(t, err, "the keys stay the same")

	require.NoError(t, changed.SaveSchemaHistory(now, time.Time{}, slog.New(slog.DiscardHandler)))
	require.NoError(t, changed.checkSchemaHistory(now), "a member that has the period restarts")
}

// The first format of the file stays readable, and is still written.
func TestKeptFormat(t *testing.T) {
	const text = `{
  "version": 1,
  "since": "2026-03-03T00:00:00Z",
  "periods": [
    {
      "from": "2024-01-01T00:00:00Z",
      "store": "boltdb-shipper",
      "kind": "filesystem",
      "schema": 12,
      "prefix": "index/index_"
    }
  ]
}
`
	dir := t.TempDir()
	s := of(t, "common: {path_prefix: "+dir+"}\nschema_config: {configs: ["+
		"{from: 2024-01-01, store: boltdb-shipper, object_store: filesystem, schema: v12, index: {prefix: index_, period: 24h}}]}")
	now := time.Date(2026, 3, 10, 12, 0, 0, 0, time.UTC)
	require.NoError(t, s.SaveSchemaHistory(now, time.Time{}, slog.New(slog.DiscardHandler)))
	written, err := os.ReadFile(dir + "/schema.json")
	require.NoError(t, err)
	require.Equal(t, text, string(written))
	require.NoError(t, s.checkSchemaHistory(now))
}

// A bucket may have logs that are older than the first start of this process: their periods are protected, too. A damaged
// file does not prevent a start, and is replaced.
func TestKeptOldLogs(t *testing.T) {
	const (
		old  = "{from: 2024-01-01, store: boltdb-shipper, object_store: filesystem, schema: v12, index: {prefix: index_, period: 24h}}"
		next = "{from: 2025-06-01, store: tsdb, object_store: filesystem, schema: v13, index: {prefix: index_, period: 24h}}"
	)
	now := time.Date(2026, 3, 10, 12, 0, 0, 0, time.UTC)
	dir := t.TempDir()
	log := slog.New(slog.DiscardHandler)
	with := func(periods ...string) *Settings {
		return of(t, "common: {path_prefix: "+dir+"}\nschema_config: {configs: ["+strings.Join(periods, ", ")+"]}")
	}
	other := strings.Replace(old, "index_", "other_", 1)
	require.NoError(t, with(old, next).SaveSchemaHistory(now, time.Time{}, log))
	require.NoError(t, with(other, next).checkSchemaHistory(now), "nobody knows of older logs")
	require.NoError(t, with(old, next).SaveSchemaHistory(now, now.AddDate(-1, 0, 0), log))
	require.ErrorContains(t, with(other, next).checkSchemaHistory(now), "logs from 2025-03-10 onwards were written with store: boltdb-shipper")
	require.NoError(t, with(old, next).SaveSchemaHistory(now.AddDate(0, 1, 0), time.Time{}, log), "the bucket does not answer")
	require.Error(t, with(other, next).checkSchemaHistory(now))

	for _, text := range []string{"", "\x00\x00", "{}", `{"version": 2}`} {
		require.NoError(t, os.WriteFile(dir+"/schema.json", []byte(text), 0o600))
		require.NoError(t, with(other, next).checkSchemaHistory(now), text)
		require.NoError(t, with(old, next).SaveSchemaHistory(now, now.AddDate(-1, 0, 0), log))
		require.Error(t, with(other, next).checkSchemaHistory(now))
		require.FileExists(t, dir+"/schema.json.damaged")
	}
}
