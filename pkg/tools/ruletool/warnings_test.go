package ruletool

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheckWarnsOfKeysWithoutEffect(t *testing.T) {
	file := filepath.Join(t.TempDir(), "rules.yaml")
	const text = "groups: [{name: g, source_tenants: [a], rules: [{record: r, expr: vector(1)}]}]"
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	r, err := check1(file)
	require.NoError(t, err)
	require.Empty(t, r.Errors)
	require.Len(t, r.Warnings, 1)
	require.Contains(t, r.Warnings[0], `"source_tenants" has no effect`)
}

func TestWarningOfMissedEvents(t *testing.T) {
	const group = `{name: g, rules: [{alert: A, for: 5m, expr: 'count_over_time({a="b"}[5m]) > 0'}]}`
	file := filepath.Join(t.TempDir(), "rules.yaml")
	require.NoError(t, os.WriteFile(file, []byte("groups: ["+group+"]"), 0o600))
	r, err := check1(file)
	require.NoError(t, err)
	require.Empty(t, r.Errors)
	require.Len(t, r.Warnings, 1)
	require.Regexp(t, `a single line never fires.*rule 1 "A", line 1, column 44`, r.Warnings[0])

	for _, answer := range []string{group, "alerts: [" + group + "]", "rules: [" + group + "]"} {
		groups := listedGroups([]byte(answer))
		require.Len(t, groups, 1, answer)
		require.Len(t, warnings(groups[0]), 1, answer)
	}
}
