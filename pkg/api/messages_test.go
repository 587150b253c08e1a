package api_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/didyoumean"
	"logstore/pkg/auth"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/ruler"
)

// TestMessagesOfThePage compares the parts of messages that the web page looks for with the store's. UPDATE=1 writes
// the page's copies. The scripts are smaller if each part of the page has its own file.
func TestMessagesOfThePage(t *testing.T) {
	f := func(directory string, messages map[string]string) {
		t.Helper()
		file := filepath.Join("../../ui/src", directory, "messages.json")
		want, err := json.MarshalIndent(messages, "", "  ")
		require.NoError(t, err)

		if os.Getenv("UPDATE") != "" {
			require.NoError(t, os.WriteFile(file, append(want, '\n'), 0o600))
		}
		got, err := os.ReadFile(file)
		require.NoError(t, err)
		require.JSONEq(t, string(want), string(got), "run this test with UPDATE=1, and then make ui")
	}
	f(".", map[string]string{
		"endedUndelivered": ruler.WarnEndedUndelivered,
		"lacksScope":       auth.ErrScope.Error(),
		"lacksTenant":      auth.ErrTenant.Error(),
		"members":          completeness.MembersMark,
		"undelivered":      ruler.WarnUndelivered,
	})
	f("explore", map[string]string{
		"didYouMean":     didyoumean.HintPrefix,
		"stringCompared": syntax.StringCompared,
		"textInPipe":     searchexpr.TextInPipe,
	})
	f("saved", map[string]string{"conflict": ruler.ErrConflict.Error() + ": "})
}
