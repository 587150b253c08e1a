package cluster

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
	"logstore/pkg/push/wire"
)

var hastyDeletes = []string{
	"-compactor.retention-enabled=true",
	"-compactor.delete-request-cancel-period=1ms",
	"-compactor.compaction-interval=1s",
}

// asMember returns the flags of a cluster of one member.
func asMember(t *testing.T) []string {
	return []string{
		"-ring.store=memberlist", "-distributor.replication-factor=1", "-memberlist.bind-addr=127.0.0.1",
		"-memberlist.advertise-addr=127.0.0.1", fmt.Sprint("-memberlist.bind-port=", testservers.FreePort(t)),
		"-ingester.min-ready-duration=0s",
	}
}

// orders pushes, deletes and queries the lines of one stream.
type orders struct {
	t      *testing.T
	begin  time.Time
	pushed int64
}

func (o *orders) push(p *harness.Process, lines ...string) {
	stream := wire.PushStream{Labels: `{app="shop"}`}
	for _, line := range lines {
		o.pushed++
		entry := wire.PushEntry{Timestamp: o.begin.UnixNano() + o.pushed, Line: []byte(line)}
		stream.Entries = append(stream.Entries, entry)
	}
	require.NoError(o.t, harness.PushProto(o.t.Context(), http.DefaultClient, p.URL, []wire.PushStream{stream}))
}

func (o *orders) deleteSecrets(p *harness.Process) {
	request := url.Values{"query": {`{app="shop"} |= "secret"`}, "start": {fmt.Sprint(o.begin.Unix() - 1)}}
	require.Equal(o.t, http.StatusNoContent, harness.Post(o.t, p, "/loki/api/v1/delete?"+request.Encode()))
}

func (o *orders) awaitProcessed(p *harness.Process) {
	harness.Eventually(o.t, 2*time.Minute, "the request is processed", func() bool {
		_, list, _ := p.Get("/loki/api/v1/delete")
		return strings.Contains(list, "processed")
	})
}

func (o *orders) lines(p *harness.Process) []string {
	return harness.QueryAll(o.t, p.URL, `{app="shop"}`, o.begin, time.Now())
}

// TestReturningMemberBringsBackNoDeletedLine has a member crash with lines in its log and its hints, after the request
// was due. The request is processed once that member is forgotten.
func TestReturningMemberBringsBackNoDeletedLine(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 1,
		"-distributor.replication-factor=3",
		"-compactor.retention-enabled=true",
		"-compactor.delete-request-cancel-period=1ms",
		"-compactor.compaction-interval=1s",
		"-ring.heartbeat-timeout=8s",
		"-ingester.heartbeat-period=1s",
	)
	// The compactor's lock would outlast a crash of its holder, so the members that crash run no compactor.
	leader, absent, blocker := c.Members[0], c.Add(), c.Add()
	for _, p := range c.Members[1:] {
		p.Args = append(p.Args, "-target=write")
		p.Launch()
	}
	c.WaitRing(3)
	o := &orders{t: t, begin: time.Now().Add(-time.Hour)}

	o.push(absent, "secret 1", "kept 1")
	blocker.Kill()
	o.deleteSecrets(leader)
	o.push(absent, "secret 2", "kept 2")
	require.Contains(t, filesOnDisksWith(c, "secret 2"), filepath.Join(absent.Dir, "data/wal/owed"))
	absent.Kill()
	blocker.Start()
	harness.Eventually(t, time.Minute, "the member is forgotten", func() bool {
		return harness.Post(t, leader, "/ring?forget=loki-2") < http.StatusBadRequest
	})
	o.awaitProcessed(leader)

	absent.Start()
	c.WaitRing(3)
	require.NotContains(t, filesOnDisksWith(c, "secret 2"), "wal/")
	require.Equal(t, []string{"kept 1", "kept 2"}, o.lines(leader))
	c.FlushWait(t)
	require.Equal(t, []string{"kept 1", "kept 2"}, o.lines(leader))
}

// TestOldDiskBringsBackNoDeletedLine restores the disk of a member from before a delete request. It has a log, and an
// index file that was not uploaded.
func TestOldDiskBringsBackNoDeletedLine(t *testing.T) {
	t.Parallel()
	restoreOldDisk(t, asMember(t), func(old, disk string) { require.NoError(t, os.Rename(old, disk)) })
}

func TestOldDiskOfASingleStoreBringsBackNoDeletedLine(t *testing.T) {
	t.Parallel()
	restoreOldDisk(t, nil, func(old, disk string) { require.NoError(t, exec.Command("cp", "-R", old, disk).Run()) })
}

// TestCopiedDiskBringsBackNoDeletedLine restores that disk without its file times, and with the lock as the last file.
func TestCopiedDiskBringsBackNoDeletedLine(t *testing.T) {
	t.Parallel()
	restoreOldDisk(t, asMember(t), func(old, disk string) {
		require.NoError(t, exec.Command("cp", "-R", old, disk).Run())
		require.NoError(t, os.Chtimes(filepath.Join(disk, "wal/lock"), time.Time{}, time.Now()))
	})
}

func restoreOldDisk(t *testing.T, args []string, restore func(old, disk string)) {
	dir := t.TempDir()
	disk, bucket := filepath.Join(dir, "disk"), filepath.Join(dir, "bucket")
	p := harness.NewProcess(t, dir,
		"-common.path-prefix="+disk,
		"-local.chunk-directory="+bucket,
		"-compactor.retention-enabled=true",
		"-compactor.delete-request-cancel-period=1ms",
		"-compactor.compaction-interval=1s",
		"-ingester.chunks-idle-period=2s",
		"-ingester.flush-check-period=100ms",
	)
	p.Args = append(p.Args, args...)
	o := &orders{t: t, begin: time.Now().Add(-time.Hour)}
	p.Start()
	o.push(p, "secret 1", "kept 1")
	harness.Eventually(t, time.Minute, "the idle chunk is flushed", func() bool {
		return p.Metric("loki_ingester_memory_chunks") == 0
	})
	require.Positive(t, p.Metric("logstore_index_files_not_uploaded"))
	o.push(p, "secret 2", "kept 2")
	p.Kill()
	require.NoError(t, exec.Command("cp", "-a", disk, disk+".old").Run())

	p.Start()
	o.deleteSecrets(p)
	o.awaitProcessed(p)
	// The store has seen the request processed, so a crash costs no later line.
	o.push(p, "secret 3")
	p.Kill()
	p.Start()
	require.Equal(t, []string{"kept 1", "kept 2", "secret 3"}, o.lines(p))
	require.NoError(t, p.Stop())
	require.NoFileExists(t, filepath.Join(disk, "wal/deletes-applied"), "no line is left")

	// These records would hide the lines of the old chunk for some minutes.
	require.NoError(t, os.RemoveAll(filepath.Join(bucket, "__logstore__/deletes/replaced")))
	require.NoError(t, os.RemoveAll(disk))
	restore(disk+".old", disk)
	p.Start()
	require.Equal(t, []string{"kept 1", "kept 2", "secret 3"}, o.lines(p))
	o.push(p, "secret 4")
	p.Kill()
	p.Start()
	require.Equal(t, []string{"kept 1", "kept 2", "secret 3", "secret 4"}, o.lines(p))
}

// TestRunAsSingleStoreCostsNoLine lets a single store process a request on the disk of a crashed member.
func TestRunAsSingleStoreCostsNoLine(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir(), hastyDeletes...)
	single, member := p.Args, slices.Concat(p.Args, asMember(t))
	o := &orders{t: t, begin: time.Now().Add(-time.Hour)}
	note := filepath.Join(p.Dir, "data/wal/deletes-applied")
	p.Args = member
	p.Start()
	o.push(p, "secret 1", "kept 1")
	p.Kill()

	// A start that fails leaves the note.
	p.Args = append(slices.Clone(member), "-local.chunk-directory="+filepath.Join(note, "chunks"))
	p.Launch()
	require.NotZero(t, p.Wait(time.Minute))
	require.FileExists(t, note)

	p.Args = single
	p.Start()
	o.deleteSecrets(p)
	o.awaitProcessed(p)
	o.push(p, "secret 2")
	p.Kill()
	p.Args = member
	p.Start()
	require.Equal(t, []string{"kept 1", "secret 2"}, o.lines(p))
}

// TestMigratedRequestCostsNoLine copies a processed request into stores that are down, with lines of their own.
func TestMigratedRequestCostsNoLine(t *testing.T) {
	t.Parallel()
	store := func(args ...string) *harness.Process {
		dir := t.TempDir()
		text := fmt.Sprintf("common: {path_prefix: %q}\ncompactor: {retention_enabled: true}", dir)
		require.NoError(t, os.WriteFile(filepath.Join(dir, "store.yaml"), []byte(text), 0o600))
		args = append(args, "-config.file=store.yaml", "-auth.enabled=false")
		return harness.NewProcess(t, dir, append(args, hastyDeletes...)...)
	}
	o := &orders{t: t, begin: time.Now().Add(-time.Hour)}
	old, single, stopped, younger := store(), store(), store(asMember(t)...), store(asMember(t)...)
	single.Start()
	stopped.Start()
	old.Start()
	o.push(old, "secret 1", "kept 1")
	o.deleteSecrets(old)
	o.awaitProcessed(old)
	require.NoError(t, old.Stop())
	younger.Start()

	destinations := []*harness.Process{single, stopped, younger}
	for _, p := range destinations {
		o.push(p, "secret 2")
	}
	single.Kill()
	younger.Kill()
	harness.Post(t, stopped, "/ingester/shutdown?flush=false")
	require.Zero(t, stopped.Wait(time.Minute))
	for i, p := range destinations {
		out, err := exec.Command(harness.Binary(t), "migrate", "-config.file="+filepath.Join(old.Dir, "store.yaml"),
			"-to.config.file="+filepath.Join(p.Dir, "store.yaml"), "-write").CombinedOutput()
		require.NoError(t, err, string(out))
		p.Start()
		require.Contains(t, o.lines(p), "secret 2", i)
	}
}
