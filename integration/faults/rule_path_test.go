package faults

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// Without a directory for the state of alerts, the store takes lines and says which key to change.
func TestRulePathThatCannotBeCreated(t *testing.T) {
	t.Parallel()
	const warning = "alert state is not saved"
	dir := t.TempDir()
	usable := harness.NewProcess(t, dir, "-ruler.rule-path="+filepath.Join(dir, "new", "scratch"))
	usable.Start()
	require.NoError(t, usable.Stop())
	require.NotContains(t, usable.Log(), warning)

	// A file is in the way even of root.
	p := harness.NewProcess(t, dir, "-ruler.rule-path="+filepath.Join(harness.WriteFile(t, dir, "file", ""), "scratch"))
	p.Start()
	harness.Send(t, p.URL+"/loki/api/v1/push", "application/json", harness.OnePush("x"))
	require.NoError(t, p.Stop())
	require.Regexp(t, "level=warn.*"+warning+".*ruler.rule_path", p.Log())
}
