package logfile

import (
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestNamedDay(t *testing.T) {
	for _, path := range []string{
		"info.2025-03-04.log", "info-2025-03-04.12.log.gz", "app.log.2025-03-04", "app.log-20250304", "20250304.txt",
		"app_2025_03_04.log", "app.2025.03.04.log", "app-2025-3-4.log", "app2025030408.log", "app-2025-03-04_08.log",
		"app-20250304T081501.log", "app-20250304081501.log", "日志2025年3月4日.log", "app_20250304_20250305.log",
		"2025-03-04/app.log", "logs/2025/03/04/app.log", "2025/03/04.log", "202503/04.log", "2025-03/04/app.log",
		"2025-01-01/app.2025-03-04.log", "2025-03/app-2025-03-04-1.log",
	} {
		assert.Equal(t, "2025-03-04", namedDay(path, OrderUnknown).Format(time.DateOnly), path)
	}
	for _, path := range []string{
		"app.log.1", "app-1741940101.log", "app-2025-13-04.log", "app-20250230.log", "app-120250304.log",
		"releases/20250304/logs/app.log", "app-04-03-2025.log", "app-2025-03.log",
	} {
		assert.Zero(t, namedDay(path, OrderUnknown), path)
	}
	assert.Equal(t, "2025-03-14", namedDay("app-14.03.2025.log", OrderUnknown).Format(time.DateOnly))
	assert.Equal(t, "2025-03-14", namedDay("app-03-14-2025.log", OrderUnknown).Format(time.DateOnly))
	assert.Equal(t, "2025-03-04", namedDay("app-04-03-2025.log", DayMonthYear).Format(time.DateOnly))
	assert.Equal(t, "2025-04-03", namedDay("app-04-03-2025.log", MonthDayYear).Format(time.DateOnly))
}

// The files were last changed on 2 April 2025 at noon.
func TestDayFromTheName(t *testing.T) {
	f := func(name, text string, named bool, want ...string) {
		t.Helper()
		path := filepath.Join(t.TempDir(), name)
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		file, r, err := OpenEntries(path, Options{Zone: time.UTC, Latest: modified})
		require.NoError(t, err)
		defer file.Close()

		var days []string
		e, err := r.Next()
		for ; err == nil; e, err = r.Next() {
			days = append(days, time.Unix(0, e.Time).UTC().Format("01-02"))
		}
		require.ErrorIs(t, err, io.EOF)
		assert.Equal(t, want, days, name)
		assert.Equal(t, named, r.Guesses().DayNamed, name)
	}
	const overnight = "23:59:58.100 INFO a\n00:00:01.100 INFO b\n"
	f("info.2025-03-14.log", "01:12:19.263 INFO a\n23:12:19.263 INFO b\n", true, "03-14", "03-14")
	f("info.2025-03-14.log", overnight, true, "03-14", "03-15")
	f("info.log-20250314", overnight, true, "03-13", "03-14")
	f("info.log", overnight, false, "04-01", "04-02")
	f("info.2025-03-14.log", "2025-03-20 08:15:01 INFO own date\n", false, "03-20")
	f("info.2025-03-14.log", "11:59:58.100 INFO written just now\n", false, "04-02")
	f("info.2025-04-02.log", "20:00:00.100 INFO of a zone in the east\n", true, "04-02")
	f("info.2025-04-02.log", "20:00:00.100 INFO a\n09:00:00.100 INFO rotated after this\n", false, "04-01", "04-02")
}

func TestFollowTakesTheDayFromTheName(t *testing.T) {
	onSite(t, func(s *site) {
		s.run(time.Second)
		const name = "info.2000-01-01.log"
		copied := time.Date(2000, 1, 5, 12, 0, 0, 0, time.UTC)
		time.Sleep(time.Until(copied))
		s.write(name, "23:59:58.100 INFO a\n00:00:01.100 INFO b\n")
		require.NoError(t, os.Chtimes(s.path(name), copied, copied))
		s.run(10 * time.Second)
		s.restart()
		s.write(name, "00:00:02.100 INFO c\n")
		s.run(10 * time.Second)

		var days []int
		for _, e := range s.entries {
			days = append(days, time.Unix(0, e.Time).UTC().YearDay())
		}
		require.Equal(t, []int{1, 2, 2}, days)
	}, "*.log")
}
