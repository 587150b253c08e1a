package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPrefixInTheImage(t *testing.T) {
	defer func(dir string) { imageDataDir = dir }(imageDataDir)
	file := filepath.Join(t.TempDir(), "logstore.yaml")
	require.NoError(t, os.WriteFile(file, []byte("auth_enabled: false"), 0o600))
	// volume makes a working directory with files, and with directories if their names end with a slash.
	volume := func(names ...string) {
		imageDataDir = realPath(t.TempDir())
		t.Chdir(imageDataDir)
		for _, name := range names {
			require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
			if !strings.HasSuffix(name, "/") {
				require.NoError(t, os.WriteFile(name, nil, 0o600))
			}
		}
	}
	f := func(wantIndex, wantOther string, args ...string) *Config {
		t.Helper()
		setup, err := Load(args, func(string) (string, bool) { return "", false })
		require.NoError(t, err)
		inVolume := strings.NewReplacer(imageDataDir, "/data").Replace
		require.Equal(t, wantIndex, inVolume(setup.Config.Storage.BoltDBShipper.ActiveIndexDirectory))
		other, _, _ := strings.Cut(inVolume(strings.Join(setup.Warnings, "")), " holds another store")
		require.Equal(t, wantOther, other)
		return setup.Config
	}
	const top, nested = "/data/boltdb-shipper-active", "data/index"
	withFile := "-config.file=" + file

	volume()
	f(nested, "", withFile)
	t.Setenv("LOGSTORE_IMAGE", "1")
	require.Equal(t, "/wal", f(top, "", withFile).LokiDefaultWALDir())
	f(top, "", "-log.level=warn")
	f(top, "", withFile, "-ingester.wal-dir=database")
	f(nested, "", withFile, "-ingester.wal-dir=data/wal")
	f("data/boltdb-shipper-active", "", "-common.path-prefix=./data")
	t.Chdir(t.TempDir())
	f(nested, "", withFile)

	volume("schema.json", "data/")
	f(top, "", withFile)
	volume("data/wal/")
	f(nested, "", withFile)
	volume("elsewhere/")
	require.NoError(t, os.Symlink("elsewhere", "data"))
	f(nested, "", withFile)

	volume("schema.json", "data/schema.json")
	f(nested, "/data", withFile)
	f(top, "/data/data", "-common.path-prefix="+imageDataDir)
}
