package docs

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// rehearsedSections are the sections of the page on backups, by their marks in the script of the rehearsal.
var rehearsedSections = map[string]string{
	"#BACKUP\n":  "Back up a bucket",
	"#RESTORE\n": "Restore a bucket",
}

// TestRehearsal takes a running cluster through the manual's backup and restore, a lost disk, a rolling restart, a
// new cluster secret and scaling. Every query in between finds all lines.
func TestRehearsal(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/rehearsal.txt")
	require.NoError(t, err)
	script := string(text)
	for mark, heading := range rehearsedSections {
		require.Contains(t, script, mark)
		script = strings.Replace(script, mark, codeBlocks(t, backupPage, heading)[0], 1)
	}
	script = harness.Expand(script, packagedBucket, "bucket", "~/backup", "backup")

	dir := t.TempDir()
	out := inOwnNetwork(t, dir, "set -e\n"+withBinary(t, dir, script))
	require.Equal(t, 11, strings.Count(out, `,"4"]`), out)
}
