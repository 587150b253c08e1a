package pushtool

import (
	"io"
	"net/http"
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheManualAndTheAlertsUseServedMetrics(t *testing.T) {
	listener, err := newMetrics().serve("127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	resp, err := http.Get("http://" + listener.Addr().String() + "/metrics")
	require.NoError(t, err)
	defer resp.Body.Close()
	served, err := io.ReadAll(resp.Body)
	require.NoError(t, err)

	for _, path := range []string{"docs/shippers.md", "deploy/helm/logstore/files/shipper-alerts.yaml"} {
		text, err := os.ReadFile("../../../" + path)
		require.NoError(t, err)
		names := regexp.MustCompile(`logstore_push_\w+`).FindAllString(string(text), -1)
		require.NotEmpty(t, names, path)
		for _, name := range names {
			require.Contains(t, string(served), "\n"+name+" 0\n", path)
		}
	}
}
