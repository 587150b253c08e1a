package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// pushTogether pushes lines of several levels with one timestamp, and returns their fields "step" in order.
func pushTogether(t *testing.T, p *harness.Process, at time.Time, name string) (steps []string) {
	var values [][]string
	for i := range 12 {
		steps = append(steps, fmt.Sprint("step=", name, i*5%12))
		line := "level=" + []string{"info", "error", "warn"}[i%3] + " " + steps[i]
		values = append(values, []string{fmt.Sprint(at.UnixNano()), line})
	}
	body, err := json.Marshal(values)
	require.NoError(t, err)
	harness.Send(t, p.URL+"/loki/api/v1/push", "application/json",
		`{"streams":[{"stream":{"app":"a"},"values":`+string(body)+`}]}`)
	return steps
}

func printedSteps(out string) []string { return regexp.MustCompile(`step=\w+`).FindAllString(out, -1) }

func TestLinesOfOneTimestampKeepTheirOrder(t *testing.T) {
	t.Parallel()
	p, _ := startWithShell(t)
	forward := pushTogether(t, p, time.Now().Add(-20*time.Minute), "a")
	forward = append(forward, pushTogether(t, p, time.Now().Add(-5*time.Minute), "b")...)
	backward := slices.Clone(forward)
	slices.Reverse(backward)

	for name, line := range map[string]string{
		"query":             `query {app="a"}`,
		"parser":            `query -output=jsonl {app="a"}|logfmt`,
		"search":            `search step:*`,
		"pages":             `query -batch=5 {app="a"}`,
		"workers":           `query -parallel-max-workers=2 -parallel-duration=10m {app="a"}`,
		"parts":             `query -batch=5 -part-path-prefix=out -merge-parts {app="a"}`,
		"context":           `query -batch=3 -C=1 {app="a"}|="error"`,
		"rewritten context": `query -batch=5 -C=1 {app="a"}|line_format"{{__line__}}!"`,
	} {
		t.Run(name, func(t *testing.T) {
			sh := newShell(t, "LOKI_ADDR="+p.URL)
			require.Equal(t, forward, printedSteps(sh.ok(strings.Fields(line+" -forward")...)))
			require.Equal(t, backward, printedSteps(sh.ok(strings.Fields(line)...)))
		})
	}

	t.Run("tail", func(t *testing.T) {
		var out lockedOutput
		cmd := newShell(t, "LOKI_ADDR="+p.URL).command(t.Context(), "", "tail", "-limit=5", `{app="a"}`)
		cmd.Stdout = &out
		require.NoError(t, cmd.Start())

		want := forward[len(forward)-5:]
		shown := func() bool { return len(printedSteps(out.String())) >= len(want) }
		harness.Eventually(t, time.Minute, "the tail shows the past", shown)
		// The first push may be found by a query. The second one arrives through the websocket.
		for _, name := range []string{"c", "d"} {
			want = append(want, pushTogether(t, p, time.Now(), name)...)
			harness.Eventually(t, time.Minute, "the tail shows the push", shown)
		}
		require.NoError(t, cmd.Process.Signal(os.Interrupt))
		require.NoError(t, cmd.Wait())
		require.Equal(t, want, printedSteps(out.String()))
	})
}
