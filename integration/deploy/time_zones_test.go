package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
)

// The image's time zones override those in the binary, so it gets the machine's only if they are not older.
func TestImageHasNoOlderTimeZonesThanGo(t *testing.T) {
	t.Parallel()
	needs.Program(t, "zic")
	compile := func(version string) (dir, warnings string) {
		dir = filepath.Join(t.TempDir(), "zoneinfo")
		cmd := exec.Command(filepath.Join(harness.Root, "scripts", "image.sh"), "zones", dir)
		cmd.Env = append(os.Environ(), "TZDIR="+zoneSource(t, version))
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return dir, string(out)
	}

	dir, warnings := compile("2999a")
	require.Empty(t, warnings)
	for _, name := range []string{"America/Vancouver", "Canada/Pacific"} {
		data, err := os.ReadFile(filepath.Join(dir, name))
		require.NoError(t, err)
		zone, err := time.LoadLocationFromTZData(name, data)
		require.NoError(t, err, name)
		_, offset := time.Now().In(zone).Zone()
		require.Equal(t, -7*3600, offset, name)
	}

	for _, version := range []string{"2025b", "unknown"} {
		dir, warnings = compile(version)
		require.NoDirExists(t, dir, version)
		require.NotEmpty(t, warnings, version)
	}
}

// zoneSource returns a directory with a tzdata.zi of a version, which has one zone with two names.
func zoneSource(t *testing.T, version string) string {
	dir := t.TempDir()
	source := "# version " + version + "\nZ America/Vancouver -7 - MST\nL America/Vancouver Canada/Pacific\n"
	require.NoError(t, os.WriteFile(filepath.Join(dir, "tzdata.zi"), []byte(source), 0o600))
	return dir
}
