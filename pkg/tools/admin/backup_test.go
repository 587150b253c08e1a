package admin

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/tools/cli"
)

func TestBackupOfLokisBucket(t *testing.T) {
	for _, name := range testshort.Cases([]string{"l29-periods", "l37-tsdb-raw", "l29-v12-deletes"}) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			source, dir := r.loki(name).config, filepath.Join(r.dir, "nightly")
			before := tree(t, filepath.Dir(source))
			output := r.run(cli.ExitOK, "backup", "-config.file="+source, dir)
			require.Contains(t, output, "not included: the configuration")
			require.Contains(t, output, "not included: unflushed lines")
			require.Equal(t, before, tree(t, filepath.Dir(source)), "the source has changed")
			for path, mode := range tree(t, dir) {
				require.Zero(t, mode&0o077, path)
			}

			r.run(cli.ExitOK, "restore", "-config.file="+r.config("new"), dir)
			require.NotEmpty(t, r.lines(source))
			require.Equal(t, r.lines(source), r.lines(r.config("new")))
			require.Equal(t, r.state(source), r.state(r.config("new")))
		})
	}
}

func TestSecondBackupTouchesNoChunk(t *testing.T) {
	r := newRig(t)
	source := r.small("live")
	require.EqualValues(t, 3, r.backup(cli.ExitOK, source).Copied)
	r.intercept(func(bucket, method, key string) error {
		isChunk := strings.HasPrefix(strings.TrimPrefix(key, chunksPrefix), "fake/")
		if isChunk || bucket == "live" && (method == "put" || method == "delete") {
			t.Errorf("%s %s in %s", method, key, bucket)
		}
		return nil
	})
	second := r.backup(cli.ExitOK, source)
	require.EqualValues(t, 3, second.Chunks)
	require.Zero(t, second.Copied)
}

func TestBackupWhileChunksAreReplaced(t *testing.T) {
	testshort.Skip(t)
	t.Parallel()
	r := newRig(t)
	b := r.loki("l37-v13-raw")
	before := r.lines(b.config)
	var once sync.Once
	r.intercept(func(_, _, key string) error {
		if !strings.HasPrefix(key, "acme/") {
			return nil
		}
		// The backup has read the index of the first day. A request now replaces chunks, which are removed at once.
		once.Do(func() {
			b.delete()
			source := b.open()
			listing, err := source.List(t.Context(), source.days, func(int64) {})
			require.NoError(t, err)
			indexed, err := source.Indexed(t.Context(), source.days, func(int64, int64) {})
			require.NoError(t, err)
			for _, object := range listing.Objects {
				if !slices.Contains(indexed, object.ChunkName) {
					objects := source.StoreOf(object.ChunkName)
					require.NoError(t, objects.Bucket.Delete(t.Context(), objects.ChunkKey(object.ChunkName)))
				}
			}
		})
		return nil
	})
	r.backup(cli.ExitOK, b.config)
	require.Less(t, len(r.lines(b.config)), len(before))
	require.Equal(t, r.lines(b.config), r.lines(r.restore(cli.ExitOK, "new")))
}

func TestDeletedLinesLeaveTheBackup(t *testing.T) {
	testshort.Skip(t)
	t.Parallel()
	r := newRig(t)
	b := r.loki("l37-v13-raw")
	before := r.lines(b.config)
	first := r.backup(cli.ExitOK, b.config)
	b.delete()
	second := r.backup(cli.ExitOK, b.config, "-keep=2")
	require.Zero(t, second.RemovedChunks)
	require.Equal(t, before, r.lines(r.restore(cli.ExitOK, "old", "-snapshot="+first.Name)))
	require.Equal(t, r.lines(b.config), r.lines(r.restore(cli.ExitOK, "new")))

	third := r.backup(cli.ExitOK, b.config, "-keep=2")
	require.Equal(t, []string{first.Name}, third.RemovedSnapshots)
	require.Positive(t, third.RemovedChunks)
	require.Len(t, r.keys("backup", chunksPrefix), int(third.Chunks))
	r.verify(cli.ExitOK)
}

// TestLostChunkBringsNoDeletedLinesBack has a request that is processed without a chunk of which the backup has a copy.
func TestLostChunkBringsNoDeletedLinesBack(t *testing.T) {
	testshort.Skip(t)
	t.Parallel()
	r := newRig(t)
	b := r.loki("l37-v13-raw")
	r.backup(cli.ExitOK, b.config)
	source := b.open()
	listing, err := source.List(t.Context(), source.days, func(int64) {})
	require.NoError(t, err)
	for _, object := range listing.Objects {
		c, _, err := source.Open(t.Context(), object.ChunkName)
		require.NoError(t, err)
		if objects := source.StoreOf(object.ChunkName); c.Tenant == "acme" && c.Labels.Get("app") == "api" {
			require.NoError(t, objects.Bucket.Delete(t.Context(), objects.ChunkKey(object.ChunkName)))
		}
	}
	r.backup(cli.ExitOK, b.config) // The backup still has the chunks, and no request concerns them.
	b.delete()
	for _, name := range []string{"first", "second"} {
		require.NotEmpty(t, r.backup(cli.ExitFindings, b.config).Problems)
		require.Equal(t, r.lines(b.config), r.lines(r.restore(cli.ExitFindings, name)))
	}
}

func TestBackupNamesLostChunks(t *testing.T) {
	r := newRig(t)
	source, live := r.small("live"), r.bucket("live")
	keys := r.keys("live", "fake/")
	body, err := live.Get(t.Context(), keys[0])
	require.NoError(t, err)
	require.NoError(t, live.Delete(t.Context(), keys[0]))
	require.NoError(t, live.Put(t.Context(), keys[1], []byte("garbage")))
	problems := r.backup(cli.ExitFindings, source).Problems
	require.Len(t, problems, 2)
	require.ElementsMatch(t, keys[:2], []string{problems[0].Key, problems[1].Key})
	require.Equal(t, []string{"bob paid", "cid paid"}, r.lines(r.restore(cli.ExitFindings, "new")))

	require.NoError(t, live.Put(t.Context(), keys[0], body))
	require.Len(t, r.backup(cli.ExitFindings, source).Problems, 1)
}

func TestBackupRepairsItsCopies(t *testing.T) {
	r := newRig(t)
	source, backup := r.small("live"), r.bucket("backup")
	r.backup(cli.ExitOK, source)
	keys := r.keys("backup", chunksPrefix)
	require.NoError(t, backup.Delete(t.Context(), keys[0]))
	require.NoError(t, backup.Put(t.Context(), keys[1], nil))
	output := r.verify(cli.ExitFindings)
	require.Contains(t, output, keys[0])
	require.Contains(t, output, keys[1])
	r.restore(cli.ExitFindings, "new")

	require.EqualValues(t, 2, r.backup(cli.ExitOK, source).Copied)
	r.verify(cli.ExitOK)
}

func TestDamagedSnapshotStopsPruning(t *testing.T) {
	r := newRig(t)
	source := r.small("live")
	first := r.backup(cli.ExitOK, source)
	const other = chunksPrefix + "fake/1/2_3_4"
	require.NoError(t, r.bucket("backup").Put(t.Context(), other, nil))
	require.NoError(t, r.bucket("backup").Put(t.Context(), snapshotKey(first.Name), []byte("garbage")))
	require.Contains(t, r.backup(cli.ExitFindings, source).Failures[0], first.Name)
	require.Contains(t, r.keys("backup", chunksPrefix), other)
	r.run(cli.ExitFindings, "backup", "-list", "-to.config.file="+r.config("backup"))
	require.Equal(t, 1, r.backup(cli.ExitOK, source, "-keep=2").RemovedChunks)
}

// failFrom makes the nth write to a bucket fail, and all later ones, as a kill or a full disk does. The result reports
// whether one has failed.
func (r *rig) failFrom(name string, n int64) (hasFailed func() bool) {
	var writes atomic.Int64
	r.intercept(func(bucket, method, _ string) error {
		if bucket == name && (method == "put" || method == "delete") && writes.Add(1) >= n {
			return syscall.ENOSPC
		}
		return nil
	})
	return func() bool {
		r.intercept(nil)
		return writes.Load() >= n
	}
}

func TestBackupInterruptedAtEachWrite(t *testing.T) {
	testshort.Skip(t)
	t.Parallel()
	for n, hasFailed := int64(1), true; hasFailed; n++ {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t)
			// The backup has only the first snapshot of the fixture, whose chunk the new snapshot does not need.
			source, dir := r.small("live"), r.fixture()
			require.NoError(t, os.Remove(filepath.Join(dir, snapshotKey(secondSnapshot))))
			for path, mode := range tree(t, dir) {
				key := strings.TrimPrefix(path, dir+"/")
				if mode.IsRegular() && (!strings.HasPrefix(key, chunksPrefix) || strings.HasSuffix(key, "42547da8")) {
					body, err := os.ReadFile(path)
					require.NoError(t, err)
					require.NoError(t, r.bucket("backup").Put(t.Context(), key, body))
				}
			}
			end := r.failFrom("backup", n)
			r.try("backup", "-keep=1", "-config.file="+source, "-to.config.file="+r.config("backup"))
			hasFailed = end()
			r.verify(cli.ExitOK)

			// The clock is years before the first snapshot, and the new one must still count as the newest.
			r.backup(cli.ExitOK, source, "-keep=1")
			require.Len(t, r.keys("backup", ""), 5, "the owner, a snapshot and three chunks")
			require.Equal(t, secondLines, r.lines(r.restore(cli.ExitOK, "new")))
		})
	}
}

func TestBackupRemovesHalfWrittenFiles(t *testing.T) {
	r := newRig(t)
	dir := r.fixture()
	left := filepath.Join(dir, chunksPrefix, "fake", ".logstore-tmp-1")
	require.NoError(t, os.WriteFile(left, []byte("ann paid"), 0o600))
	r.run(cli.ExitOK, "backup", "-config.file="+r.small("live"), dir)
	require.NoFileExists(t, left)
}

// during calls fn once, when a command first sends a request for a chunk of the backup.
func (r *rig) during(fn func()) {
	var isCalled atomic.Bool
	r.intercept(func(bucket, _, key string) error {
		if bucket == "backup" && strings.HasPrefix(key, chunksPrefix) && !isCalled.Swap(true) {
			fn()
		}
		return nil
	})
}

func TestTwoBackupsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		source := r.small("live")
		var code int
		var output string
		r.during(func() {
			time.Sleep(3 * leaseTTL) // There is no time limit.
			code, output = r.try("backup", "-config.file="+source, "-to.config.file="+r.config("backup"))
		})
		r.backup(cli.ExitOK, source)
		require.Equal(t, cli.ExitFailure, code)
		require.Contains(t, output, "another backup")
		r.verify(cli.ExitOK)
	})
}

func TestBackupWithoutLeaseWritesNoSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		source := r.small("live")
		r.during(func() {
			end := r.failFrom("backup", 1)
			time.Sleep(leaseTTL)
			end()
			time.Sleep(2 * leaseRenewal)
		})
		output := r.run(cli.ExitFailure, "backup", "-parallel=1", "-config.file="+source,
			"-to.config.file="+r.config("backup"))
		require.Contains(t, output, "cannot renew the lease")
		require.Empty(t, r.keys("backup", snapshotsPrefix))
	})
}

func TestLeaseOfKilledRunEndsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		name := strings.Repeat("A", 26) + ".write"
		require.NoError(t, os.WriteFile(filepath.Join(r.dir, name), nil, 0o600))
		lease := fmt.Appendf(nil, `{"directory":%q}`, r.dir)
		require.NoError(t, r.bucket("backup").Put(t.Context(), "runs/"+name, lease))
		args := []string{"backup", "-config.file=" + r.small("live"), "-to.config.file=" + r.config("backup")}
		require.NotContains(t, r.run(cli.ExitOK, args...), "waiting")
	})
}

func TestNoPruningDuringRestore(t *testing.T) {
	r := newRig(t)
	source := r.small("live")
	r.backup(cli.ExitOK, source)
	var output string
	r.during(func() {
		_, output = r.try("backup", "-keep=1", "-config.file="+source, "-to.config.file="+r.config("backup"))
	})
	r.restore(cli.ExitOK, "new")
	require.Contains(t, output, "nothing is removed")
	require.Len(t, r.keys("backup", snapshotsPrefix), 2)
}

func TestBackupRefuses(t *testing.T) {
	r := newRig(t)
	source, taken := "-config.file="+r.small("live"), filepath.Join(r.dir, "taken")
	r.run(cli.ExitOK, "backup", source, taken)
	require.NoError(t, os.Symlink(r.dir, filepath.Join(r.dir, "link")))
	other := "-config.file=" + r.small("other")
	empty, inBucket := "-config.file="+r.config("empty"), "-to.config.file="+r.config("live")
	before := tree(t, r.dir)
	for want, args := range map[string][]string{
		"the store is empty":       {empty, filepath.Join(r.dir, "new")},
		"holds other data":         {source, filepath.Join(taken, "chunks")},
		"backup of another store":  {other, taken},
		"in the directory":         {source, filepath.Join(r.dir, "link", "live", "new")},
		"in the bucket of":         {source, inBucket},
		"lies inside the backup":   {source, r.dir},
		"either DIRECTORY":         {source},
		"cannot be a URL":          {source, "s3://backup"},
		"-keep must be at least 1": {source, "-keep=0", taken},
		"right directory":          {"-list", filepath.Join(r.dir, "new")},
	} {
		require.Contains(t, r.run(cli.ExitUsage, append([]string{"backup"}, args...)...), want)
		require.Equal(t, before, tree(t, r.dir), want)
	}
}

func TestBackupKnowsItsStoreByID(t *testing.T) {
	r := newRig(t)
	source := r.small("live")
	setID := func(id string) {
		record := fmt.Appendf(nil, `{"version":1,"id":%q,"state":"home"}`, id)
		require.NoError(t, r.bucket("live").Put(t.Context(), "__logstore__/state/retention.home", record))
	}
	setID("lost")
	r.backup(cli.ExitOK, source)
	r.backup(cli.ExitOK, r.restore(cli.ExitOK, "restored"))
	setID("begun anew in the same bucket")
	output := r.run(cli.ExitUsage, "backup", "-config.file="+source, "-to.config.file="+r.config("backup"))
	require.Contains(t, output, "another store")
}

func TestBackupFlushesAllMembers(t *testing.T) {
	var flushes [2]atomic.Int64
	var shards []map[string]string
	var servers []*httptest.Server
	for i := range flushes {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			if req.URL.Path == "/logs/ring" {
				_ = json.NewEncoder(w).Encode(map[string]any{"shards": shards})
			} else if req.URL.String() == "/logs/flush?wait=true" && req.Header.Get("Authorization") == "Bearer t" {
				flushes[i].Add(1)
			}
		}))
		defer server.Close()
		servers = append(servers, server)
		shards = append(shards, map[string]string{"id": fmt.Sprint(i), "http_address": server.Listener.Addr().String()})
	}
	r := newRig(t)
	source, flags := r.small("live"), []string{"-addr=" + servers[0].URL + "/logs", "-bearer-token=t", "-retries=0"}
	require.True(t, r.backup(cli.ExitOK, source, flags...).Flushed)
	require.Equal(t, []int64{1, 1}, []int64{flushes[0].Load(), flushes[1].Load()})

	servers[1].Close()
	result := r.backup(cli.ExitFindings, source, flags...)
	require.False(t, result.Flushed)
	require.Contains(t, result.Failures[0], "cannot flush member 1")
}
