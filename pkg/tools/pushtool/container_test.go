package pushtool

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPositionsWithinTheTracesOfAContainer(t *testing.T) {
	const at = "2025-03-14T08:15:01.000000000Z "
	const log = at + "stdout F 2025-03-14 08:15:01 WARN one\n" + at + "stderr F 2025-03-14 08:15:01 ERROR two\n" +
		at + "stdout F \tat one\n" + at + "stderr F \tat two\n" +
		at + "stderr F \tat later\n" + at + "stdout F 2025-03-14 08:15:01 WARN three\n" + at + "stdout F \tat three\n"
	const three = "2025-03-14 08:15:01 WARN three\n\tat three"

	checkResumption(t, "testdata/positions-single-lines.json", log, "\tat later", three)
	checkResumption(t, "testdata/positions-interleaved.json", log,
		"2025-03-14 08:15:01 ERROR two\n\tat two\n\tat later", three)
}

func TestPositionsWithinTheTracesOfCompose(t *testing.T) {
	const log = "web-1 | ERROR one\ndb-1  | ready\nweb-1 | \tat one\nweb-1 | INFO two\n"
	checkResumption(t, "testdata/positions-sources.json", log, "db-1  | ready", "web-1 | INFO two")
}

// checkResumption checks that positions are written as they were read, and which entries of a log follow them.
func checkResumption(t *testing.T, fixture, log string, want ...string) {
	t.Helper()
	text, err := os.ReadFile(fixture)
	require.NoError(t, err)
	saved, err := parsePositions(text)
	require.NoError(t, err)
	written, err := saved.line()
	require.NoError(t, err)
	require.JSONEq(t, string(text), string(written))

	asService(t, func(s *service) {
		s.write("a.log", log)
		s.write("positions", strings.ReplaceAll(string(text), `"/srv/logs`, `"`+s.logs))
		_ = s.runFor(5*time.Second, "-label=app=a", "-positions", filepath.Join(s.logs, "positions"), s.logs)
		require.Equal(s, want, s.lines(), fixture)
	})
}

func TestPositionsWithAChecksumOfAllBytes(t *testing.T) {
	const fixture = "testdata/positions-whole.json"
	last := strings.Repeat("-", 1100)
	checkResumption(t, fixture, "check\ngood\n"+last+"\nmore\n", "more")
	checkResumption(t, fixture, "check\nFAIL\n"+last+"\n", last, "FAIL", "check")
}
