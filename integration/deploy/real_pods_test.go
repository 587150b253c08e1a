package deploy

import (
	"net/http"
	"net/url"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
)

// TestRealPods runs a member and a reader with the configuration of their pods. The first member must become ready
// alone, as with the policy OrderedReady no other starts before, even if the gossip service has no address yet.
func TestRealPods(t *testing.T) {
	if !beside(t) {
		return
	}
	s3 := testservers.StartVersityGW(t, "logs")
	r := readRendered(t, filepath.Join(harness.Root, "deploy/check/testdata/readers.yaml"))
	start := func(pod, ip string) string {
		dir := t.TempDir()
		p := harness.NewBareProcess(t, dir, append(r.place(t, dir, pod, ""),
			"-server.http-listen-address="+ip, "-server.grpc-listen-address="+ip, "-ingester.lifecycler.addr="+ip,
			"-memberlist.bind-addr="+ip, "-memberlist.advertise-addr="+ip)...)
		p.URL = "http://" + ip + ":3100"
		p.Env = []string{
			"S3_ENDPOINT=http://" + s3.Address, "S3_BUCKET=logs",
			"S3_ACCESS_KEY=" + s3.AccessKeyID, "S3_SECRET_KEY=" + s3.SecretAccessKey,
		}
		p.Launch()
		p.WaitReady(3 * time.Minute)
		return p.URL
	}
	member := start("logs-logstore-0", "127.0.1.1")
	harness.Send(t, member+pushPath, "application/json", harness.OnePush("for the reader"))

	r.config, r.args = gossipNames.ReplaceAllString(r.config, `["127.0.1.1:7946"]`), r.readerArgs
	reader := start("logs-logstore-read-6d4cf56db6-x2x7q", "127.0.1.2")
	status, body := get(http.DefaultClient, reader+queryPath+"?query="+url.QueryEscape(`{service_name=~".+"}`))
	require.Equal(t, http.StatusOK, status, body)
	require.Contains(t, body, "for the reader")
	require.NotContains(t, body, "warnings")
}
