package cli

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

func TestChangedOnATerminal(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	var entries strings.Builder
	add := func(service, line string, ago int) {
		fmt.Fprintf(&entries, `{"labels":{"service_name":%q},"line":%q,"timestamp":%q}`+"\n",
			service, line, time.Now().Add(-time.Duration(ago)*time.Second).Format(time.RFC3339Nano))
	}
	for ago := 7200; ago > 0; ago -= 60 {
		add("calm", "fine", ago)
		add("pay", "fine", ago)
	}
	failure := "ERROR " + strings.Repeat("the bank is closed and ", 12) + "nobody answers"
	add("pay", failure, 30)
	r := newShell(t, "LOKI_ADDR="+p.URL, "HOME="+t.TempDir()).runIn(entries.String(), "push", "-input=jsonl")
	require.Zero(t, r.code, r.stderr)

	addr := "-addr=" + p.URL
	require.Contains(t, terminalOutput(t, "changed", addr, "calm"), "Nothing has changed")
	require.Empty(t, harness.Output(t, "changed", addr, "-quiet", "calm"))
	out := terminalOutput(t, "changed", addr, "pay")
	require.Contains(t, out, "the bank is closed")
	require.NotRegexp(t, `[^\r\n]{150}`, out)
	require.Regexp(t, `[^\r\n]{150}`, harness.Output(t, "changed", addr, "pay"))
}
