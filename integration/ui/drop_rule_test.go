package ui

import (
	"testing"

	"logstore/integration/harness"
)

// TestUIDropRule loads the rule that the page writes for a pattern into the store.
func TestUIDropRule(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	rules := harness.WriteFile(t, dir, "ingest-rules.yaml", "rules: []")
	p := harness.NewProcess(t, dir, "-logstore.ingest-rules.file="+rules, "-logstore.ingest-rules.reload-period=50ms")
	p.Start()
	pageTests(t, "droprule.test.mjs", "UI_URL="+p.URL, "UI_RULES="+rules)
}
