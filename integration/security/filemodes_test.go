package security

import (
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestFileModes pushes and flushes, and checks that no file and no directory is readable for other users. The
// permissions of those from older versions are reduced.
func TestFileModes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	data := filepath.Join(dir, "data")
	require.NoError(t, os.MkdirAll(filepath.Join(data, "wal"), 0o755)) //nolint:gosec // as older versions created them
	require.NoError(t, os.Chmod(data, 0o755))                          // whatever the umask is
	for path, group := range map[string]bool{data: false, filepath.Join(dir, "group"): true} {
		p := harness.NewProcess(t, dir, "-common.path-prefix="+path)
		forbidden := fs.FileMode(0o077)
		if group {
			p.Args, forbidden = append(p.Args, "-logstore.group-access"), 0o027
		}
		p.Start()
		if !group {
			require.Contains(t, p.Log(), "data directory permissions changed")
		}
		status, text := harness.Asked(t, http.DefaultClient, "POST", p.URL+"/loki/api/v1/push", "", "", harness.OnePush("secret"))
		require.Equal(t, 204, status, text)
		status, text = harness.Asked(t, http.DefaultClient, "POST", p.URL+"/loki/api/v1/rules/shop", "", "", strings.TrimSpace(harness.RulesOfShop))
		require.Equal(t, 202, status, text)
		require.NoError(t, p.Stop(), p.Log())
		files := 0
		require.NoError(t, filepath.WalkDir(path, func(path string, d fs.DirEntry, err error) error {
			require.NoError(t, err)
			info, err := d.Info()
			require.NoError(t, err)
			require.Zero(t, info.Mode()&forbidden, "%s has the mode %s", path, info.Mode())
			if !d.IsDir() {
				files++
			}
			return nil
		}))
		require.Greater(t, files, 5)
		info, err := os.Stat(path)
		require.NoError(t, err)
		require.Equal(t, group, info.Mode()&0o050 != 0)
	}
}
