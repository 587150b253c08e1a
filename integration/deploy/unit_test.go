package deploy

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// systemd applies the mode of the unit at each start, so a narrower mode than the package's would defeat
// logstore.group_access.
func TestUnitKeepsModeOfDataDirectory(t *testing.T) {
	t.Parallel()
	require.Equal(t, findInPackage(t, "nfpm.yaml", `dst: /var/lib/logstore,.*mode: (\d+)`),
		findInPackage(t, "logstore.service", `(?m)^StateDirectoryMode=(\d+)`))
}

func TestUnitOfPush(t *testing.T) {
	t.Parallel()
	setting := func(unit, name string) string { return findInPackage(t, unit, `(?m)^`+name+`=-?(.+)`) }
	const unit = "logstore-push.service"
	shared := []string{"User", "NoNewPrivileges", "ProtectSystem", "ProtectHome", "PrivateTmp", "PrivateDevices"}
	for _, name := range shared {
		require.Equal(t, setting("logstore.service", name), setting(unit, name), name)
	}
	// ProtectSystem leaves only the state directory writable.
	require.Contains(t, setting(unit, "ExecStart"), " -positions=/var/lib/"+setting(unit, "StateDirectory")+"/")
	require.Contains(t, setting(unit, "ExecStart"), " $"+findInPackage(t, "logstore-push.env", `(?m)^(\w+_ARGS)=`))
	// The environment file may have a password, and an upgrade must not replace it.
	require.Equal(t, setting(unit, "EnvironmentFile"),
		findInPackage(t, "nfpm.yaml", `logstore-push.env, dst: (\S+), type: config\|noreplace, .*mode: 0600`))
	require.Equal(t, "/usr/lib/systemd/system/"+unit, findInPackage(t, "nfpm.yaml", unit+`, dst: ([^,]+)`))

	// An installation enables only the store.
	require.Equal(t, "logstore", findInPackage(t, "postinstall.sh", `systemctl enable --now (.+)`))
	require.Contains(t, findInPackage(t, "postinstall.sh", `systemctl try-restart (.+)`), "logstore-push")
	require.Contains(t, findInPackage(t, "preremove.sh", `systemctl disable --now (.+)`), "logstore-push")
}

// findInPackage returns the first group of a pattern in a file of deploy/package.
func findInPackage(t *testing.T, file, pattern string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(harness.Root, "deploy", "package", file))
	require.NoError(t, err)
	found := regexp.MustCompile(pattern).FindSubmatch(text)
	require.NotNil(t, found, "%s in %s", pattern, file)
	return string(found[1])
}
