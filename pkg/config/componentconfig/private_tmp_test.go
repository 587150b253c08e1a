package componentconfig

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNoLinesInPrivateTmp(t *testing.T) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	require.NoError(t, os.Mkdir(filepath.Join(root, "tmp"), 0o700))
	require.NoError(t, os.Symlink("tmp", filepath.Join(root, "link")))
	t.Chdir(root)

	const (
		plain = "22 1 254:1 / / rw - ext4 /dev/vda rw\n" +
			"30 22 0:31 / ROOT/tmp rw - tmpfs tmpfs rw\n"
		private = plain +
			"41 30 0:31 /systemd-private-0a0a-logstore.service-x1/tmp ROOT/tmp rw - tmpfs tmpfs rw\n" +
			"42 41 254:1 /srv/loki ROOT/tmp/bound rw - ext4 /dev/vda rw\n"
		state = "common: {path_prefix: ROOT/state}\n"
		tsdb  = "schema_config: {configs: [{from: 2024-01-01, store: tsdb, object_store: filesystem, schema: v13, " +
			"index: {period: 24h}}]}\n"
		tsdbIndex = "storage_config: {tsdb_shipper: {active_index_directory: ROOT/tmp/index}}\n"
		boltIndex = "storage_config: {boltdb_shipper: {active_index_directory: ROOT/tmp/index}}\n"
	)
	inRoot := strings.NewReplacer("ROOT", root).Replace
	f := func(mounts, text, refusedKey string) {
		t.Helper()
		machine := host
		machine.mounts = inRoot(mounts)
		_, err := Check(load(t, inRoot(text)), machine)
		if refusedKey == "" {
			require.NoError(t, err, text)
			return
		}
		require.Error(t, err, text)
		require.Regexp(t, refusedKey+": .*PrivateTmp", err.Error())
	}

	f(private, "common: {path_prefix: ROOT/tmp/loki}", "common.path_prefix")
	f(private, "common: {path_prefix: link/loki}", "common.path_prefix")
	f(private, state+"ingester: {wal: {dir: ROOT/tmp}}", "ingester.wal.dir")
	f(private, state+boltIndex, "boltdb_shipper.active_index_directory")
	f(private, state+tsdb+tsdbIndex, "tsdb_shipper.active_index_directory")
	f(private, state+"storage_config: {filesystem: {directory: ROOT/tmp/chunks}}", "filesystem.directory")
	f(private, "common: {path_prefix: ROOT/state, storage: {filesystem: {chunks_directory: ROOT/tmp/chunks}}}",
		"chunks_directory")

	f(plain, "common: {path_prefix: ROOT/tmp/loki}", "")
	f(private, "common: {path_prefix: ROOT/tmp/bound}", "")
	f(private, "common: {path_prefix: ROOT/tmpfiles}", "")
	f(private, "common: {path_prefix: ROOT/tmp/loki}\nlogstore: {read_only: true}", "")
	f(private, state+"ingester: {wal: {enabled: false, dir: ROOT/tmp/wal}}", "")
	f(private, state+tsdbIndex, "")
	f(private, state+tsdb+boltIndex, "")
	f(private, state+"ruler: {rule_path: ROOT/tmp/rules}\ncompactor: {working_directory: ROOT/tmp/compactor}\n"+
		"storage_config: {boltdb_shipper: {cache_location: ROOT/tmp/cache}}", "")

	for dir, want := range map[string]bool{"ROOT/tmp/rules": true, "ROOT/tmp/bound": false, "ROOT/rules": false} {
		machine := host
		machine.mounts = inRoot(private)
		text := "common: {path_prefix: ROOT/state, storage: {filesystem: {rules_directory: " + dir + "}}}"
		set, err := Check(load(t, inRoot(text)), machine)
		require.NoError(t, err, "rules do not stop the start")
		require.Equal(t, want, set.Ruler.InPrivateTmp, dir)
	}
}
