package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/config"
)

func TestCopiedConfigHidesNoChunks(t *testing.T) {
	data := t.TempDir()
	check := func(args ...string) error {
		setup, err := config.Load(args, os.LookupEnv)
		require.NoError(t, err)
		return checkCopiedConfig(setup.Config, data)
	}
	write := func(name string) {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(data, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(data, name), nil, 0o600))
	}
	const elsewhere = "-common.path-prefix=/loki"
	sameChunks := "-local.chunk-directory=" + filepath.Join(data, "chunks")

	write("chunks/__logstore__/bucket.json")
	require.NoError(t, check(elsewhere), "the store has run, but has no lines")

	write("chunks/fake/f0fa/chunk")
	require.ErrorIs(t, check(elsewhere), errHiddenData)
	require.NoError(t, check(elsewhere, sameChunks), "the file itself has put the chunks there")

	write("schema.json")
	require.ErrorIs(t, check(elsewhere, sameChunks), errHiddenData, "the file may have another schema")
	require.NoError(t, check("-common.path-prefix="+data))
}
