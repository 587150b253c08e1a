package searchexpr

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestServiceLabelsOfThePage compares the page's list with ServiceLabels. UPDATE=1 writes it.
func TestServiceLabelsOfThePage(t *testing.T) {
	const file = "../../../ui/src/servicelabels.json"
	want, err := json.Marshal(ServiceLabels)
	require.NoError(t, err)

	if os.Getenv("UPDATE") != "" {
		require.NoError(t, os.WriteFile(file, append(want, '\n'), 0o600))
	}
	got, err := os.ReadFile(file)
	require.NoError(t, err)
	require.JSONEq(t, string(want), string(got), "run this test with UPDATE=1, and then make ui")
}
