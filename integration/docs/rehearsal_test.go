package docs

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// These name the section whose two blocks back a bucket up and restore it. Operators still run such scripts.
const (
	scriptPage    = "docs/internals/recovery.md"
	scriptSection = "Backups by script"
)

// TestRehearsal takes a running cluster through a backup and a restore by script, a lost disk, a rolling restart, a
// new cluster secret and scaling. Every query in between finds all lines.
func TestRehearsal(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/rehearsal.txt")
	require.NoError(t, err)
	script := string(text)
	for i, mark := range []string{"#BACKUP\n", "#RESTORE\n"} {
		require.Contains(t, script, mark)
		script = strings.Replace(script, mark, codeBlocks(t, scriptPage, scriptSection)[i], 1)
	}
	script = harness.Expand(script, packagedBucket, "bucket", "~/backup", "backup")

	dir := t.TempDir()
	out := inOwnNetwork(t, dir, "set -e\n"+withBinary(t, dir, script))
	require.Equal(t, 11, strings.Count(out, `,"4"]`), out)
}
