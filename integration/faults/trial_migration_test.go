package faults

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/format/schema"
)

// The old and the new store take turns in one directory. Only the old one makes a migration a trial.
func TestOnlyTheRunningSourceMakesATrial(t *testing.T) {
	t.Parallel()
	s := newMovingStore(t, schema.StoreTSDB)
	s.runIn("old", "1")
	require.NoError(t, s.Stop())
	text, err := os.ReadFile(filepath.Join(s.Dir, "config.yaml"))
	require.NoError(t, err)
	harness.WriteFile(t, s.Dir, "old.yaml", string(text))
	require.NoError(t, os.Mkdir(s.directory("new"), 0o750))
	migrate := func() string {
		return harness.Output(t, "migrate", "-config.file="+filepath.Join(s.Dir, "old.yaml"),
			"-to.config.file="+s.configure(t.TempDir(), "new"), "-write", "-verify")
	}

	s.runIn("old")
	require.Contains(t, migrate(), "this is a trial")
	s.runIn("new")
	output := migrate()
	require.Contains(t, output, "verified")
	require.NotContains(t, output, "this is a trial")
}
