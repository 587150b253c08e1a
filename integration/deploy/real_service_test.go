package deploy

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
)

// launchPod starts a member with the configuration of the chart's pod with an ordinal. env overrides its variables.
func launchPod(t *testing.T, s3 *testservers.VersityGW, ordinal int, env string, args ...string) *harness.Process {
	r := readRendered(t, filepath.Join(harness.Root, "deploy/check/testdata/readers.yaml"))
	r.config = gossipNames.ReplaceAllString(r.config, `["127.0.1.1:7946"]`)
	dir, ip := t.TempDir(), fmt.Sprint("127.0.1.", ordinal+1)
	args = append(args, "-server.http-listen-address="+ip, "-server.grpc-listen-address="+ip,
		"-ingester.lifecycler.addr="+ip, "-memberlist.bind-addr="+ip, "-memberlist.advertise-addr="+ip)
	p := harness.NewBareProcess(t, dir, append(r.place(t, dir, memberName(ordinal), ""), args...)...)
	p.URL = "http://" + ip + ":3100"
	p.Env = append([]string{
		"S3_ENDPOINT=http://" + s3.Address, "S3_BUCKET=logs",
		"S3_ACCESS_KEY=" + s3.AccessKeyID, "S3_SECRET_KEY=" + s3.SecretAccessKey,
	}, strings.Fields(env)...)
	p.Launch()
	return p
}

// TestRealPodWithAWrongBucket shows what a rollout waits for. TestRealChart shows that it waits.
func TestRealPodWithAWrongBucket(t *testing.T) {
	if !beside(t) {
		return
	}
	s3 := testservers.StartVersityGW(t, "logs")
	c := &harness.Cluster{T: t, Members: []*harness.Process{launchPod(t, s3, 0, ""), launchPod(t, s3, 1, "")}}
	c.WaitRing(2)
	unready := func(ordinal int, env, cause string) *harness.Process {
		p := launchPod(t, s3, ordinal, env)
		harness.Eventually(t, 3*time.Minute, "the member is active", func() bool { return c.Active(p) == ordinal+1 })
		harness.Eventually(t, 3*time.Minute, "the member takes a push", func() bool {
			resp, err := http.Post(p.URL+pushPath, "application/json", strings.NewReader(harness.OnePush("taken")))
			return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusNoContent
		})
		body := harness.Request(t, p, http.MethodGet, "/ready", "", http.StatusServiceUnavailable)
		require.Contains(t, body, cause)
		require.NotContains(t, body, "lgos")
		return p
	}
	unready(2, "S3_SECRET_KEY=wrong", "the credentials are refused")
	p := unready(3, "S3_BUCKET=lgos", "the bucket does not exist")
	s3.CreateBucket(t, "lgos")
	p.WaitReady(3 * time.Minute)
	c.Members[0].WaitReady(time.Minute)
}

// TestRealPodsBehindAService balances connections over three members, as a Service does. A shipper that keeps its
// connection can use the burst of each member.
func TestRealPodsBehindAService(t *testing.T) {
	if !beside(t) {
		return
	}
	s3 := testservers.StartVersityGW(t, "logs")
	c := &harness.Cluster{T: t}
	for ordinal := range 3 {
		c.Members = append(c.Members, launchPod(t, s3, ordinal, "",
			"-distributor.ingestion-rate-limit-mb=0.00001", "-distributor.ingestion-burst-size-mb=0.01"))
	}
	c.WaitRing(3)

	var connections atomic.Int32
	service := &http.Transport{DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, fmt.Sprintf("127.0.1.%d:3100", connections.Add(1)%3+1))
	}}
	var statuses []int
	for range 7 {
		req, err := http.NewRequest(http.MethodPost, "http://service"+pushPath,
			strings.NewReader(harness.OnePush(strings.Repeat("x", 8000))))
		require.NoError(t, err)
		req.Header.Set("Content-Type", "application/json")
		status, _ := harness.Do(t, &http.Client{Transport: service}, req)
		statuses = append(statuses, status)
	}
	require.Equal(t, []int{204, 429, 204, 429, 204, 429, 429}, statuses)
}
