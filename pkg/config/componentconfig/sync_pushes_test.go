package componentconfig

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/config"
)

func TestSyncPushes(t *testing.T) {
	for flag, want := range map[string]struct{ syncs, mayDelay bool }{
		"-log.level=info":             {true, true},
		"-logstore.sync-pushes":       {true, false},
		"-logstore.sync-pushes=false": {false, false},
	} {
		setup, err := config.Load([]string{flag}, os.LookupEnv)
		require.NoError(t, err)
		s, err := New(setup.Config, host)
		require.NoError(t, err)
		require.Equal(t, want.syncs, s.Ingester.WALSync, flag)
		require.Equal(t, want.mayDelay, s.Ingester.WALMayDelaySync, flag)
	}
}
