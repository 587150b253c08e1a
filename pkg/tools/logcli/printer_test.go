package logcli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// Lines are plain for programs and coloured on request; errors are highlighted.
func TestPrinterColours(t *testing.T) {
	entries := []client.Entry{
		{Labels: map[string]string{"app": "a", "detected_level": "error"}, Line: "bad"},
		{Labels: map[string]string{"app": "a", "level": "info"}, Line: "good"},
	}
	for set, want := range map[string]bool{"": false, "false": false, "true": true} {
		var out strings.Builder
		flags := outputFlags{mode: modeDefault, zone: "UTC", layout: "rfc3339", colored: set}
		p, err := flags.printer(&cli.IO{Stdout: &out}, true)
		require.NoError(t, err)
		require.NoError(t, p.page(entries))
		require.Equal(t, want, strings.Contains(out.String(), red+"1970-01-01T00:00:00Z"), out.String())
		require.Equal(t, want, strings.Contains(out.String(), "\x1b"), out.String())
		require.Contains(t, out.String(), "\n1970-01-01T00:00:00Z ")
	}
}
