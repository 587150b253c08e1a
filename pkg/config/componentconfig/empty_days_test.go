package componentconfig

import (
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPeriodsWithoutLogsMayChange(t *testing.T) {
	const (
		rest   = ", object_store: filesystem, store: tsdb, schema: v13, index: {period: 24h, prefix: "
		first  = "{from: 2024-01-01" + rest + "a_}}"
		second = "{from: 2026-02-01" + rest + "b_}}"
		third  = "{from: 2026-03-01" + rest + "c_}}"
	)
	now, dir := time.Date(2026, 3, 10, 12, 0, 0, 0, time.UTC), t.TempDir()
	with := func(periods ...string) *Settings {
		return of(t, "common: {path_prefix: "+dir+"}\nschema_config: {configs: ["+strings.Join(periods, ", ")+"]}")
	}
	logsOn := func(dates string) func(time.Time, bool) bool {
		return func(d time.Time, _ bool) bool { return !strings.Contains(dates, d.Format(time.DateOnly)) }
	}
	all := with(first, second, third)
	require.NoError(t, all.SaveEmptyDays(now, logsOn("")))
	require.NoFileExists(t, dir+"/schema.json")
	require.NoError(t, all.SaveSchemaHistory(now, now.AddDate(0, -2, 0), slog.New(slog.DiscardHandler)))
	require.Error(t, with(first, third).checkSchemaHistory(now))

	require.NoError(t, all.SaveEmptyDays(now, logsOn("2026-01-20 2026-03-10")))
	require.NoError(t, with(first, third).checkSchemaHistory(now), "a period in the middle")
	require.ErrorContains(t, with(second, third).checkSchemaHistory(now), "logs from 2026-01-20 on")
	require.ErrorContains(t, with(first, second).checkSchemaHistory(now), "logs from 2026-03-10 on")

	require.NoError(t, with(third).SaveEmptyDays(now, logsOn("")))
	require.Error(t, with(third).checkSchemaHistory(now), "the days were looked for in the wrong tables")

	require.NoError(t, all.SaveEmptyDays(now, logsOn("2026-03-10")))
	require.NoError(t, all.SaveSchemaHistory(now, now.AddDate(0, -2, 0), slog.New(slog.DiscardHandler)))
	require.NoError(t, with(third).checkSchemaHistory(now))
	text, err := os.ReadFile(dir + "/schema.json")
	require.NoError(t, err)
	require.Contains(t, strings.Join(strings.Fields(string(text)), ""),
		`"empty":[{"from":"2026-01-10T00:00:00Z","through":"2026-03-09T00:00:00Z"}]`)
}
