package cluster

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
	"logstore/pkg/push/wire"
)

// targetsConfig has one replica. The members share the bucket, and each keeps rules on its own disk.
const targetsConfig = `
auth_enabled: false
server: {http_listen_address: 127.0.0.1, grpc_listen_address: 127.0.0.1, grpc_listen_port: %d}
common: {path_prefix: %q, replication_factor: 1, ring: {kvstore: {store: memberlist}}}
ingester: {lifecycler: {id: loki-%d, min_ready_duration: 0s}}
memberlist: {bind_addr: [127.0.0.1], advertise_addr: 127.0.0.1, bind_port: %d, join_members: ["127.0.0.1:%d"]}
storage_config: {filesystem: {directory: %q}}
ruler: {enable_api: true}
`

// startTargets starts a member for each list of flags.
func startTargets(t *testing.T, flags ...string) (members []*harness.Process) {
	t.Helper()
	bucket, first := t.TempDir(), testservers.FreePort(t)
	for i, own := range flags {
		dir, gossip := t.TempDir(), first
		if i > 0 {
			gossip = testservers.FreePort(t)
		}
		config := fmt.Sprintf(targetsConfig, testservers.FreePort(t), dir, i+1, gossip, first, bucket)
		harness.WriteFile(t, dir, "config.yaml", config)
		p := harness.NewBareProcess(t, dir, "-config.file="+filepath.Join(dir, "config.yaml"))
		p.Args = append(append(p.Args, fmt.Sprint("-server.http-listen-port=", p.Port)), strings.Fields(own)...)
		p.Launch()
		members = append(members, p)
	}
	for _, p := range members {
		p.WaitReady(time.Minute)
	}
	return members
}

// TestRulesOfAnyTarget sends rule groups to members of each target. A group is evaluated, or its request is refused.
func TestRulesOfAnyTarget(t *testing.T) {
	t.Parallel()
	shared := " -ruler.storage.local.directory=" + t.TempDir()
	members := startTargets(t, "-target=backend"+shared, "-target=backend", "-target=write"+shared,
		"-target=read -legacy-read-mode=false")
	backend, apart, writer, reader := members[0], members[1], members[2], members[3]
	for _, p := range members {
		harness.Eventually(t, time.Minute, "each member knows both rulers", func() bool {
			_, page, _ := p.Get("/ruler/ring")
			return strings.Contains(page, "loki-1") && strings.Contains(page, "loki-2")
		})
	}
	const path = "/loki/api/v1/rules/n"
	set := func(p *harness.Process, name string, want int) string {
		t.Helper()
		group := fmt.Sprintf("{name: %s, interval: 1s, rules: [{alert: %[1]s, expr: vector(1)}]}", name)
		return harness.Request(t, p, http.MethodPost, path, group, want)
	}
	firing := func(want int) {
		t.Helper()
		harness.Eventually(t, time.Minute, fmt.Sprint(want, " alerts fire"), func() bool {
			_, alerts, _ := reader.Get("/prometheus/api/v1/alerts")
			return strings.Count(alerts, `"firing"`) == want
		})
	}

	require.Contains(t, set(reader, "refused", http.StatusConflict), "loki-1, loki-2")
	harness.Request(t, reader, http.MethodGet, path, "", http.StatusNotFound)

	// The ring gives about half of these groups to the ruler that cannot read them.
	const groups = 20
	for i := range groups - 1 {
		set(backend, fmt.Sprint("g", i), http.StatusAccepted)
	}
	set(writer, "last", http.StatusAccepted)
	firing(groups)

	harness.Request(t, apart, http.MethodDelete, path+"/last", "", http.StatusConflict)
	harness.Request(t, writer, http.MethodDelete, path+"/last", "", http.StatusAccepted)
	firing(groups - 1)

	// One ruler has no rules, like the reader. That does not make the other one see a deletion.
	harness.Request(t, reader, http.MethodDelete, path+"/g0", "", http.StatusConflict)

	backend.Kill()
	apart.Kill()
	set(writer, "late", http.StatusServiceUnavailable)
}

// TestTailOfARestartingWriter pushes a line with an old timestamp as soon as a writer is back. A tail on a reader has
// the line, or says that it may have missed lines.
func TestTailOfARestartingWriter(t *testing.T) {
	t.Parallel()
	members := startTargets(t, "-target=write", "-target=read -legacy-read-mode=false")
	writer, reader := members[0], members[1]
	harness.Eventually(t, time.Minute, "the reader's answers are complete", func() bool {
		status, body, _ := reader.Get("/loki/api/v1/labels")
		return status == http.StatusOK && !strings.Contains(body, "warnings")
	})
	const dropped = `"dropped_entries":\[\{`
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute+30*time.Second)
	defer cancel()
	tail := harness.DialTail(ctx, t, reader, "fake", url.Values{"query": {`{app="a"}`}})
	defer func() { _ = tail.CloseNow() }()
	push := func(line string) error {
		return harness.PushProto(ctx, http.DefaultClient, writer.URL, []wire.PushStream{{
			Labels:  `{app="a"}`,
			Entries: []wire.PushEntry{{Timestamp: time.Now().Add(-10 * time.Minute).UnixNano(), Line: []byte(line)}},
		}})
	}
	time.Sleep(3 * time.Second) // In its first second a tail also searches for lines, and could find the line that way.
	require.NoError(t, push("before the restart"))
	_, frame, err := tail.Read(ctx)
	require.NoError(t, err)
	require.Contains(t, string(frame), "before the restart")
	require.NotRegexp(t, dropped, string(frame))

	require.NoError(t, writer.Stop())
	writer.Launch()
	require.Eventually(t, func() bool { return push("after the restart") == nil }, time.Minute, time.Millisecond)
	_, frame, err = tail.Read(ctx)
	require.NoError(t, err, "neither the line nor dropped entries")
	require.Regexp(t, "after the restart|"+dropped, string(frame))
}
