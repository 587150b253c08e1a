package config

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDirectoryWarnings(t *testing.T) {
	const (
		cluster = "memberlist: {join_members: [127.0.0.1]}\nschema_config: {configs: [" +
			"{from: 2026-01-01, object_store: s3, store: tsdb, schema: v13, index: {period: 24h}}]}\n"
		all      = "common: {storage: {s3: {bucketnames: logs, region: here}}}\n"
		onlyLogs = "storage_config: {aws: {bucketnames: logs, region: here}}\n"
	)
	t.Chdir(t.TempDir())
	for _, c := range []struct{ settings, want string }{
		{all, "^$"},
		{all + "compactor: {delete_request_store: filesystem}", "Remove compactor.delete_request_store, "},
		{all + "compactor: {shared_store: filesystem}", "Remove .* and compactor.shared_store"},
		{all + "storage_config: {tsdb_shipper: {shared_store: filesystem}}", "all members must share it"},
		{onlyLogs, "^$"},
		{onlyLogs + "ruler: {enable_api: true}", "Configure a bucket in ruler.storage"},
		{onlyLogs + "ruler: {enable_api: false}", "^$"},
	} {
		require.NoError(t, os.WriteFile("loki.yaml", []byte(cluster+c.settings), 0o600))
		setup, err := Load([]string{"-config.file=loki.yaml"}, noEnv)
		require.NoError(t, err)
		require.Regexp(t, c.want, strings.Join(setup.Warnings, "\n"), c.settings)
	}
}
