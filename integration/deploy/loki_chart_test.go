package deploy

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
)

const readyPods = "gossip.logs.svc.cluster.local"

// strictGossip has the settings of gossip that Loki's Helm chart uses. The verbs are the pod's address, its name, its
// directory and the bucket.
const strictGossip = `
auth_enabled: false
server: {http_listen_address: %[1]s, grpc_listen_address: %[1]s}
common: {path_prefix: %[3]q, replication_factor: 2}
ingester: {lifecycler: {id: %[2]s, min_ready_duration: 0s}}
memberlist: {bind_addr: [%[1]s], join_members: [` + readyPods + `], abort_if_cluster_join_fails: true}
storage_config: {filesystem: {directory: %[4]q}}
ui: {enabled: true}
`

// TestServiceOfReadyPods starts members as Loki's Helm chart does: their service of gossip names only ready pods.
// Each writer must get ready alone. Until the members have found each other, their answers are complete or warn.
func TestServiceOfReadyPods(t *testing.T) {
	t.Parallel()
	if !harness.OnLoopbackAlone(t) {
		return
	}
	names, bucket := startNameServer(t), t.TempDir()
	resolver := harness.WriteFile(t, t.TempDir(), "resolv.conf", "nameserver "+dockerDNS+"\n")
	var pods []*harness.Process
	var addresses []string
	for i, target := range []string{"all,ui", "write", "read,ui", "backend"} {
		ip, dir := fmt.Sprint("127.0.1.", i+1), t.TempDir()
		text := fmt.Sprintf(strictGossip, ip, fmt.Sprint("pod-", i), dir, bucket)
		file := harness.WriteFile(t, dir, "config.yaml", text)
		p := harness.NewBareProcess(t, dir, "-config.file="+file, "-memberlist.advertise-addr="+ip, "-target="+target)
		p.URL = "http://" + ip + ":3100"
		needs.Program(t, "mount")
		unshare := needs.Program(t, "unshare")
		p.Through = []string{unshare, "-m", "sh", "-c", `mount --bind "$0" /etc/resolv.conf && exec "$@"`, resolver}
		p.Launch()
		pods, addresses = append(pods, p), append(addresses, ip)
	}
	writers := pods[:2]
	for i, p := range writers {
		p.WaitReady(time.Minute)
		harness.Send(t, p.URL+"/loki/api/v1/push", "application/json", harness.OnePush(fmt.Sprint("line ", i)))
	}
	settled := func(p *harness.Process) bool {
		t.Helper()
		status, body, err := p.Get("/loki/api/v1/query_range?query=" + url.QueryEscape(`{service_name=~".+"}`))
		require.NoError(t, err)
		warned := status != http.StatusOK || strings.Contains(body, `"warnings"`)
		require.True(t, warned || strings.Contains(body, "line 0") && strings.Contains(body, "line 1"), body)
		return !warned
	}
	for _, p := range writers {
		require.False(t, settled(p), "a member that is alone lacks the other's line")
	}

	names.set(readyPods, addresses[:len(writers)]...)
	for _, p := range pods {
		p.WaitReady(time.Minute)
		harness.Eventually(t, time.Minute, "answers have no warning", func() bool { return settled(p) })
	}
}
