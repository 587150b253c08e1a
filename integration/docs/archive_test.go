package docs

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestArchiveHasNoDeadLinks follows each link of the pages that an archive gets.
func TestArchiveHasNoDeadLinks(t *testing.T) {
	t.Parallel()
	dir, script := t.TempDir(), filepath.Join(harness.Root, "scripts/documents.sh")
	out, err := exec.CommandContext(t.Context(), script, dir).CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.FileExists(t, filepath.Join(dir, "README.md"))

	link, codeSpan := regexp.MustCompile(`\]\(([^)\s#]+)`), regexp.MustCompile("`[^`\n]*`")
	var size int
	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		size += len(text)
		if err != nil || filepath.Ext(path) != ".md" {
			return err
		}
		for _, m := range link.FindAllStringSubmatch(codeSpan.ReplaceAllString(withoutBlocks(string(text)), ""), -1) {
			if !strings.Contains(m[1], ":") {
				_, err := os.Stat(filepath.Join(filepath.Dir(path), m[1]))
				assert.NoError(t, err, "%s links to %s", strings.TrimPrefix(path, dir), m[1])
			}
		}
		return nil
	})
	require.NoError(t, err)
	require.Less(t, size, 10<<20, "a page links to a large directory: link to a file in it")
}
