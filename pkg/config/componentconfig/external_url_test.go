package componentconfig

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/config"
)

func TestLinksOfAlertsReachTheListener(t *testing.T) {
	host := ThisHost()
	for flags, want := range map[string]string{
		"":                                      "http://127.0.0.1:3100",
		"-server.http-listen-address=::1":       "http://[::1]:3100",
		"-server.http-listen-address=0.0.0.0":   "http://web-1:3100",
		"-ruler.external.url=http://logs.test/": "http://logs.test",
	} {
		setup, err := config.Load(strings.Fields(flags), os.LookupEnv)
		require.NoError(t, err)
		set, err := New(setup.Config, host)
		require.NoError(t, err)
		set.Instance = "web-1"
		require.Equal(t, want, set.externalURL(), flags)
	}
}
