package cli

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestSizesOfLongRanges compares a store that refuses the time range with one that takes it whole.
func TestSizesOfLongRanges(t *testing.T) {
	t.Parallel()
	end := time.Now().Truncate(time.Hour).Add(-7 * time.Minute)
	start := end.Add(-16 * time.Hour)
	var lines strings.Builder
	add := func(at time.Time, size int, labels string) {
		fmt.Fprintf(&lines, `{"line":%q,"timestamp":%q,"labels":{%s}}`+"\n",
			strings.Repeat("x", size), at.Format(time.RFC3339), labels)
	}
	// steady is the largest app of the whole range, and the largest of no part. Each line of an app has a stream of its
	// own, because the store estimates the volume of a block that a part covers partly.
	for hour := range 16 {
		at := start.Add(time.Duration(hour) * time.Hour)
		add(at, 20, fmt.Sprintf(`"app":"steady","pod":"%d"`, hour))
		add(at.Add(time.Minute), 100+hour, fmt.Sprintf(`"app":"burst%d"`, hour))
		add(at, 10, `"job":"all-day"`)
	}

	shells := map[string]*shell{}
	for _, length := range []string{"3h", "0s"} {
		dir := t.TempDir()
		config := "auth_enabled: false\ningester: {max_chunk_age: 48h}\nlimits_config:\n  max_query_length: " + length
		p := harness.NewProcess(t, dir, "-config.file="+harness.WriteFile(t, dir, "loki.yaml", config))
		p.Start()
		shells[length] = newShell(t, "LOKI_ADDR="+p.URL, "HOME="+t.TempDir())
		r := shells[length].runIn(lines.String(), "push", "-input=jsonl")
		require.Zero(t, r.code, r.stderr)
	}
	ask := func(length, command string) string {
		from, to := "-from="+start.Format(time.RFC3339), "-to="+end.Format(time.RFC3339)
		return shells[length].ok(slices.Insert(strings.Fields(command), 1, from, to)...)
	}

	for _, command := range []string{
		"volume", "volume -limit=1", "volume -aggregateByLabels",
		"volume-range -step=1h -limit=3", "volume-range -step=5h", "volume-range -step=7m",
	} {
		command += ` {app=~".+"}`
		require.Equal(t, ask("0s", command), ask("3h", command), command)
	}
	require.Contains(t, ask("3h", `volume -limit=1 {app=~".+"}`), "steady")
	require.Regexp(t, `(?s)streams +32\n.*entries +32\n`, ask("3h", `stats {app=~".+"}`))
	require.Regexp(t, `streams +1\n`, ask("3h", `stats {job="all-day"}`), "a stream in all parts")
}
