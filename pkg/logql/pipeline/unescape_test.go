package pipeline

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
)

// TestOddEscapes checks that no parser loses a value because of its escapes.
func TestOddEscapes(t *testing.T) {
	for written, want := range map[string]string{
		`can\'t \"go\"`: `can't "go"`,
		`a\\'b\'`:       `a\'b'`,
		`cut \ud83d`:    "cut \ufffd",
		`C:\temp\dir`:   `C:\temp\dir`,
		`\'\x1b[0m`:     `\'\x1b[0m`,
		`\u12`:          `\u12`,
	} {
		packed := `{"a":"` + written + `","_entry":"` + written + `"}`
		for stages, line := range map[string]string{
			"| logfmt": `a="` + written + `"`, "| logfmt a": `a="` + written + `"`,
			"| json | keep a": packed, "| json a": packed, "| unpack": packed,
		} {
			out, res, ok := build(t, stages).ForStream(labels.EmptyLabels()).Process(0, []byte(line), nil)
			require.True(t, ok)
			require.Equal(t, map[string]string{"a": want}, res.Labels.Map(), "%s on %s", stages, line)
			if stages == "| unpack" {
				require.Equal(t, want, string(out))
			}
		}
	}
}
