package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyAStoreWithoutAFileChoosesLoopback(t *testing.T) {
	file := filepath.Join(t.TempDir(), "empty.yaml")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	f := func(flags, wantHTTP, wantGRPC string, chosen bool) {
		t.Helper()
		setup, err := Load(strings.Fields(flags), func(string) (string, bool) { return "", false })
		require.NoError(t, err, flags)
		require.Equal(t, wantHTTP, setup.Config.Server.HTTPListenAddress, flags)
		require.Equal(t, wantGRPC, setup.Config.Server.GRPCListenAddress, flags)
		require.Equal(t, chosen, setup.Config.ChoseLoopback(), flags)
	}
	f("", "127.0.0.1", "127.0.0.1", true)
	f("-server.http-listen-port=3101 -common.path-prefix=logs", "127.0.0.1", "127.0.0.1", true)
	f("-server.http-listen-network=tcp6", "::1", "::1", true)
	f("-server.grpc-listen-address=0.0.0.0", "127.0.0.1", "0.0.0.0", true)

	f("-server.http-listen-address=127.0.0.1", "127.0.0.1", "127.0.0.1", false)
	f("-server.http-listen-address=0.0.0.0", "0.0.0.0", "0.0.0.0", false)
	f("-server.http-listen-address=", "", "", false)
	f("-memberlist.join=127.0.0.2", "", "", false)
	f("-config.file="+file, "", "", false)
	t.Setenv("LOGSTORE_IMAGE", "1")
	f("-common.path-prefix=/data", "", "", false)
}
