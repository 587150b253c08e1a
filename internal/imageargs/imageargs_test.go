package imageargs

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestImageArguments checks the default arguments of the image, which depend on what is mounted.
func TestImageArguments(t *testing.T) {
	const root = "22 1 0:29 / / rw,relatime - overlay overlay rw\n"
	config, err := os.ReadFile("../../deploy/local-config.yaml")
	require.NoError(t, err)
	require.False(t, isReplaced(config), "shippedConfigSum must be the SHA-256 of deploy/local-config.yaml")
	f := func(want string, mounts ...string) {
		t.Helper()
		text := root
		for _, place := range mounts {
			text += "31 22 254:1 /var/lib/docker/volumes/a/_data " + place + " rw,relatime - ext4 /dev/vda rw\n"
		}
		require.Equal(t, []string{want}, imageArguments(text, config), mounts)
	}
	const loki, own = "-config.file=/etc/loki/local-config.yaml", "-common.path-prefix=/data"
	f(own)
	f(own, "/data")
	f(own, "/data", "/lokis", "/etc/lokix")
	f(loki, "/data", "/loki")
	f(loki, "/etc/loki/local-config.yaml", "/data")
	f(loki, "/etc/loki")
	f(loki, "/loki/chunks")
	config = []byte("auth_enabled: true")
	f(loki, "/data")
	config = nil
	f(own, "/data")

	t.Setenv(imageVariable, "")
	require.Empty(t, OrDefaults(nil), "outside of the image nothing stands for no arguments")
	t.Setenv(imageVariable, "1")
	require.Len(t, OrDefaults(nil), 1)
	require.Equal(t, []string{"-version"}, OrDefaults([]string{"-version"}))
}
