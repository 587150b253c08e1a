package syntax

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRangeOpsOfThePage checks the web page's copy of rangeOps. With UPDATE=1 it writes the copy.
func TestRangeOpsOfThePage(t *testing.T) {
	const file = "../../../ui/src/rangeops.json"
	ops := map[string]map[string]bool{}
	for name, op := range rangeOps {
		ops[name] = map[string]bool{
			"field":     op.Field,
			"grouping":  op.Grouping,
			"param":     op.Param,
			"sumsLines": op.SumsLines(),
		}
	}
	want, err := json.MarshalIndent(ops, "", "  ")
	require.NoError(t, err)

	if os.Getenv("UPDATE") != "" {
		require.NoError(t, os.WriteFile(file, append(want, '\n'), 0o600))
	}
	got, err := os.ReadFile(file)
	require.NoError(t, err)
	require.JSONEq(t, string(want), string(got), "run this test with UPDATE=1, and then make ui")
}
