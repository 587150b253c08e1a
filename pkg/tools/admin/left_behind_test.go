package admin

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/tsdb/fileutil"
	"github.com/stretchr/testify/require"

	"logstore/integration/loki/lokibuckets"
	"logstore/internal/testshort"
	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/store/fsck"
	"logstore/pkg/tools/cli"
)

// crash stores a chunk whose index rows are never uploaded, and returns the path of its object.
func (s smallStore) crash(lines ...string) string {
	o := s.open()
	name := s.put(o, lines...)
	return filepath.Join(s.c.Bucket, o.StoreOf(name).ChunkKey(name))
}

// amended returns the store with a copy of its configuration, in which a text is replaced.
func (s smallStore) amended(old, text string) smallStore {
	config, err := os.ReadFile(s.config)
	require.NoError(s.t, err)
	require.Contains(s.t, string(config), old)
	b := *s.bench
	b.config = filepath.Join(s.t.TempDir(), "amended.yaml")
	require.NoError(s.t, os.WriteFile(b.config, []byte(strings.Replace(string(config), old, text, 1)), 0o600))
	return smallStore{&b}
}

func (s smallStore) loseMarks() {
	paths, _ := filepath.Glob(filepath.Join(s.c.Bucket, "__logstore__/compactor/marks*"))
	for _, path := range paths {
		require.NoError(s.t, os.RemoveAll(path))
	}
}

// lockWAL holds the lock of the write-ahead log as a running store does, which writes to the bucket of writer.
func (s smallStore) lockWAL(writer smallStore, since time.Time) {
	path := filepath.Join(s.open().cfg.Ingester.WAL.Dir, "lock")
	held, _, err := fileutil.Flock(path)
	require.NoError(s.t, err)
	require.NoError(s.t, os.WriteFile(path, []byte(writer.open().IndexPlaces()), 0o600))
	require.NoError(s.t, os.Chtimes(path, since, since))
	s.t.Cleanup(func() { require.NoError(s.t, held.Release()) })
}

// with returns the store with more blocks in its configuration.
func (s smallStore) with(blocks string) smallStore { return s.amended("common:", blocks+"\ncommon:") }

// naming returns the store with a configuration that defines the object store "other" in a directory.
func (s smallStore) naming(dir string) smallStore {
	return s.with("storage_config: {named_stores: {filesystem: {other: {directory: " + dir + "}}}}")
}

// record writes an object into the store's bucket.
func (s smallStore) record(key, text string) {
	require.NoError(s.t, s.open().NewestIndex().Put(s.t.Context(), "__logstore__/"+key, []byte(text)))
}

// backUp takes a first snapshot, and returns the output.
func (s smallStore) backUp() string {
	code, stdout, stderr := s.run("backup", "-config.file="+s.config, s.t.TempDir())
	require.Equal(s.t, cli.ExitOK, code, stdout+stderr)
	return stdout + stderr
}

// tableManager returns the block with which Loki keeps the index from 2026-01-11 on.
func tableManager(deletes bool) string {
	period := time.Since(time.Date(2026, 1, 11, 12, 0, 0, 0, time.UTC)).Truncate(time.Second)
	return fmt.Sprintf("table_manager: {retention_deletes_enabled: %t, retention_period: %s}", deletes, period)
}

// In each case the source has indexed "1 ann" and "2 bob" on one day, and "8 bob" on the next.
var auditedMigrations = map[string]func(t *testing.T, from, to smallStore){
	"a crash has left a chunk": func(t *testing.T, from, to smallStore) {
		from.crash("9 cid")
		output := from.migrateTo(to, cli.ExitFindings, "-write", "-verify")
		require.Contains(t, output, "2026-01-11 of acme: 1 chunk missing from the old index")
		require.Contains(t, output, "rebuild-index -from=2026-01-11 -to=2026-01-11")
		require.NotContains(t, output, "verified")
		require.NotContains(t, from.migrateTo(to, cli.ExitFindings, "-verify", "-json"), `"verified"`)
		from.migrateTo(to, cli.ExitOK, "-verify", "-to=2026-01-10")
	},
	"a replica reaches into a day that is not selected": func(_ *testing.T, from, to smallStore) {
		from.crash("2 bob", "8 bob")
		from.migrateTo(to, cli.ExitOK, "-write", "-verify", "-from=2026-01-11")
	},
	"an unindexed chunk is damaged": func(t *testing.T, from, to smallStore) {
		require.NoError(t, os.Truncate(from.crash("2 bob"), 20))
		from.migrateTo(to, cli.ExitFindings, "-write", "-verify")
	},
	"an unindexed chunk has expired": func(t *testing.T, from, to smallStore) {
		from.crash("3 cid")
		from.crash("2 bob")
		limits := func(text string) smallStore { return from.amended("common:", "limits_config: "+text+"\ncommon:") }
		expiring := limits("{retention_period: 24h}")
		output := expiring.migrateTo(to, cli.ExitOK, "-write", "-verify")
		require.Contains(t, output, "\n2 unindexed chunks left behind as expired")
		require.NotContains(t, output, "rebuild-index", "the chunk may be another store's")
		limits(`{retention_stream: [{selector: '{app="api"}', period: 24h}]}`).migrateTo(to, cli.ExitOK, "-verify")
		limits(`{retention_stream: [{selector: '{app="db"}', period: 24h}]}`).migrateTo(to, cli.ExitFindings, "-verify")

		expiring.on(cli.ExitOK, "rebuild-index", "-write")
		require.NotContains(t, expiring.migrateTo(to, cli.ExitOK, "-write", "-verify"), "as expired")
		require.Contains(t, to.indexedLines(), "3 cid")
	},
	"the table manager has removed a day's index": func(t *testing.T, from, to smallStore) {
		require.NoError(t, os.RemoveAll(filepath.Join(from.c.Bucket, "index", "index_20463")))
		keeping := from.with(tableManager(false))
		require.NotContains(t, keeping.migrateTo(to, cli.ExitFindings, "-verify"), "have expired")
		from = from.with(tableManager(true))
		require.Regexp(t, `(?s)have expired.*pass -from=2026-01-11.*rebuild-index`,
			from.migrateTo(to, cli.ExitFindings, "-write", "-verify"))
		from.migrateTo(to, cli.ExitOK, "-verify", "-from=2026-01-11")
		output := from.backUp()
		require.Contains(t, output, "expired by table_manager.retention_period: 1 chunk of 2026-01-10")
		require.NotContains(t, output, "not included: 1 chunk")

		from.crash("9 cid")
		require.Contains(t, from.migrateTo(to, cli.ExitFindings, "-verify"), "rebuild-index -from=2026-01-11 ")
		require.Contains(t, from.backUp(), "not included: 1 chunk of 2026-01-11")
	},
	"the new store holds the lock": func(t *testing.T, from, to smallStore) {
		from.lockWAL(to, time.Now().Add(-time.Hour))
		from.crash("9 cid")
		output := from.migrateTo(to, cli.ExitFindings, "-write", "-verify")
		require.Contains(t, output, "pass an earlier day with -to")
		require.NotContains(t, output, "this is a trial")
		require.Contains(t, from.backUp(), "not included: 1 chunk")
	},
	"the file names another object store": func(t *testing.T, from, to smallStore) {
		other := newSmallStore(t, schema.StoreTSDB)
		other.flush("2 bob")
		output := from.naming(other.c.Bucket).migrateTo(to, cli.ExitOK, "-write", "-verify")
		require.Contains(t, output, "examined: filesystem "+from.c.Bucket+", with chunks of 2026-01-10 to 2026-01-11")
		require.Contains(t, output, "examined: filesystem "+other.c.Bucket+", with chunks of 2026-01-10 to 2026-01-10")

		other.flush("3 cid")
		from.lockWAL(from, time.Now().Add(-time.Hour))
		output = from.naming(other.c.Bucket).migrateTo(to, cli.ExitFindings, "-verify")
		require.Contains(t, output, "1 chunk in filesystem "+other.c.Bucket)
		require.NotContains(t, output, "rebuild-index")

		absent := filepath.Join(t.TempDir(), "absent")
		from.naming(absent).migrateTo(to, cli.ExitOK, "-verify")
		require.NoDirExists(t, absent)
		require.NotContains(t, from.naming(to.c.Bucket).migrateTo(to, cli.ExitOK, "-verify"), to.c.Bucket)
	},
	"the default directory is another store's": func(t *testing.T, from, to smallStore) {
		other := newSmallStore(t, schema.StoreTSDB)
		other.flush("3 cid")
		require.NoError(t, os.Symlink(other.c.Bucket, filepath.Join(from.open().cfg.Common.PathPrefix, "chunks")))
		from.naming(from.c.Bucket).amended("chunks_directory: "+from.c.Bucket, "").
			amended("object_store: filesystem", "object_store: other").
			amended("request_store: filesystem", "request_store: other").
			migrateTo(to, cli.ExitOK, "-write", "-verify")
	},
	"an unused object store refuses": func(t *testing.T, from, to smallStore) {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusForbidden)
		}))
		defer server.Close()
		for name, source := range map[string]smallStore{
			"unused-logs": from.with("storage_config: {aws: {endpoint: '" + server.URL + "', region: r, " +
				"bucketnames: unused-logs, access_key_id: a, secret_access_key: s, s3forcepathstyle: true}}"),
			"named_stores.filesystem.other": from.naming(filepath.Join(from.config, "below-a-file")),
		} {
			source.migrateTo(to, cli.ExitOK, "-write")
			output := source.migrateTo(to, cli.ExitFindings, "-verify")
			require.Regexp(t, "not examined: .*"+name+".*remove its settings", output)
			require.NotContains(t, output, "verified")
		}
		from.migrateTo(to, cli.ExitOK, "-verify")
	},
	"the bucket records an upload of an earlier period": func(t *testing.T, from, to smallStore) {
		from.record("uploads/a.json", `{"version":1,"files":[{"table":"index_20460"}]}`)
		from.migrateTo(to, cli.ExitOK, "-write", "-verify")
		from.record("uploads/b.json", `{"version":1,"files":[{"table":"former_20440"}]}`)
		require.Contains(t, from.migrateTo(to, cli.ExitFindings, "-verify"), "pass -from=2026-01-10")
		from.migrateTo(to, cli.ExitOK, "-verify", "-from=2026-01-01")
	},
	"the bucket records that the state has moved in": func(t *testing.T, from, to smallStore) {
		from.record("state/retention.home", `{"version":1,"id":"old","epoch":1,"state":"home"}`)
		require.Contains(t, from.migrateTo(to, cli.ExitFindings, "-write", "-verify"), "pass -from=2026-01-10")
		from.migrateTo(to, cli.ExitFindings, "-verify", "-from=2026-01-01")
		from.migrateTo(to, cli.ExitOK, "-verify", "-from=2026-01-10")
		former := newSmallStore(t, schema.StoreTSDB)
		whole := from.naming(former.c.Bucket).amended("  - {from: 2026-01-01", "  - {from: 2025-01-01, store: tsdb, "+
			"object_store: other, schema: v13, index: {prefix: index_, period: 24h}}\n  - {from: 2026-01-01")
		require.Contains(t, whole.migrateTo(to, cli.ExitFindings, "-verify"), "mount its directory")
		former.record("state/retention.home", `{"version":1,"id":"old","epoch":1,"state":"left","to":"x"}`)
		whole.migrateTo(to, cli.ExitOK, "-verify")
	},
	"a period was added and taken back": func(t *testing.T, from, to smallStore) {
		from.record("state/retention.home", `{"version":1,"id":"old","epoch":2,"state":"home"}`)
		former := t.TempDir()
		from.naming(former).migrateTo(to, cli.ExitFindings, "-write", "-verify")
		record := filepath.Join(former, "__logstore__", "state", "retention.home")
		require.NoError(t, os.MkdirAll(filepath.Dir(record), 0o700))
		require.NoError(t, os.WriteFile(record, []byte(`{"version":1,"id":"old","state":"left","to":"x"}`), 0o600))
		from.naming(former).migrateTo(to, cli.ExitOK, "-verify")
	},
	"the bucket records lines in another bucket": func(t *testing.T, from, to smallStore) {
		stray := func(bucket string) {
			from.record("uploads/strays/A.json", fmt.Sprintf(`{"version":1,"id":"A","number":1,"bucket":%q,`+
				`"hours":{"acme":[[491112,491113]]},"streams":%q}`, "filesystem "+bucket,
				base64.StdEncoding.EncodeToString(make([]byte, 4096))))
		}
		stray(t.TempDir())
		require.Contains(t, from.migrateTo(to, cli.ExitFindings, "-write", "-verify"), "logstore reclaim")
		from.migrateTo(to, cli.ExitOK, "-verify", "-from=2026-01-11")
		stray(to.c.Bucket)
		from.migrateTo(to, cli.ExitOK, "-verify")
	},
	"a backup reads the newest of many unindexed chunks": func(t *testing.T, from, _ smallStore) {
		var lines []string
		for i := range 60 {
			lines = append(lines, fmt.Sprint("3 copy ", i))
			aDayAgo := time.Now().Add(-24 * time.Hour)
			require.NoError(t, os.Chtimes(from.crash(lines[i]), aDayAgo, aDayAgo))
		}
		from.flush(lines...)
		output := from.backUp()
		require.NotContains(t, output, "index lacks")
		require.Contains(t, output, "not checked: 10 chunks")
		from.crash("9 cid")
		require.Contains(t, from.backUp(), "not included: 1 chunk of 2026-01-11")
	},
	"new chunks hide no lost index from a backup": func(t *testing.T, from, _ smallStore) {
		aDayAgo := time.Now().Add(-24 * time.Hour)
		require.NoError(t, os.Chtimes(from.crash("3 lost"), aDayAgo, aDayAgo))
		for i := range 60 {
			from.crash(fmt.Sprint("9 new ", i))
		}
		require.Regexp(t, "not included: .* of 2026-01-10 .*run logstore check", from.backUp())
	},
	"the leftovers of another object store hide no crash": func(t *testing.T, from, _ smallStore) {
		former, aDayAgo := newSmallStore(t, schema.StoreTSDB), time.Now().Add(-24*time.Hour)
		for i := range 60 {
			require.NoError(t, os.Chtimes(former.crash(fmt.Sprint("3 old ", i)), aDayAgo, aDayAgo))
		}
		require.NoError(t, os.Chtimes(from.crash("9 cid"), aDayAgo, aDayAgo))
		both := from.naming(former.c.Bucket).amended("  - {from: 2026-01-01", "  - {from: 2025-01-01, store: tsdb, "+
			"object_store: other, schema: v13, index: {prefix: index_, period: 24h}}\n  - {from: 2026-01-01")
		require.Regexp(t, "not included: .* to 2026-01-11", both.backUp())
	},
	"a rebuild cannot read the delete requests": func(t *testing.T, _, to smallStore) {
		to.flush("1 ann")
		requests := filepath.Join(to.c.Bucket, "index", "delete_requests", "delete_requests.gz")
		require.NoError(t, os.MkdirAll(filepath.Dir(requests), 0o700))
		require.NoError(t, os.WriteFile(requests, []byte("damaged"), 0o600))
		wrong := to.amended("schema: v13", "schema: v11")
		require.Contains(t, wrong.on(cli.ExitFindings, "rebuild-index", "-write"), "left out acme/")
	},
	"an older day has outlived the table manager's period": func(t *testing.T, from, _ smallStore) {
		from.crash("9 cid")
		text := from.with("table_manager: {retention_deletes_enabled: true, retention_period: 168h}").backUp()
		require.Contains(t, text, "not included: 1 chunk of 2026-01-11")
		require.NotContains(t, text, "expired")
	},
	"the new store's rule_path cannot be created": func(t *testing.T, from, to smallStore) {
		before := tree(t, to.c.Bucket)
		from.migrateTo(to.with("ruler: {rule_path: "+filepath.Join(to.config, "x")+"}"), cli.ExitFailure, "-write")
		require.Equal(t, before, tree(t, to.c.Bucket))
	},
	"a rebuild has the wrong schema": func(t *testing.T, _, to smallStore) {
		to.flush("1 ann")
		before := tree(t, to.c.Bucket)
		wrong := to.amended("schema: v13", "schema: v11")
		require.Contains(t, wrong.on(cli.ExitFindings, "rebuild-index", "-write", "-replace"), "left out acme/")
		require.Equal(t, before, tree(t, to.c.Bucket))
	},
	"a rebuild finds a chunk in the store of another period": func(t *testing.T, from, _ smallStore) {
		wrong := from.naming(t.TempDir()).amended("\ncompactor:", "\n  - {from: 2026-01-11, store: tsdb, "+
			"object_store: other, schema: v13, index: {prefix: index_, period: 24h}}\ncompactor:")
		require.Equal(t, 1, strings.Count(wrong.on(cli.ExitFindings, "rebuild-index"), "left out acme/"))
		wrong.flush("8 bob", "9 cid")
		wrong.on(cli.ExitOK, "rebuild-index")
	},
	"a pending request may still be cancelled": func(_ *testing.T, from, to smallStore) {
		from.crash("3 ann")
		from.request()
		from.migrateTo(to, cli.ExitFindings, "-write", "-verify")
	},
	"the new store writes to the same bucket": func(_ *testing.T, from, _ smallStore) {
		to := from.amended("prefix: index_", "prefix: moved_")
		require.Regexp(from.t, "tables index/index_20463/ to index/index_20464/.*Remove them once.*Keep the chunks",
			from.migrateTo(to, cli.ExitOK, "-write", "-verify"))
		to.flush("3 own")
		require.NotContains(from.t, from.migrateTo(to, cli.ExitFindings, "-verify"), "not copied")
	},
	"a reindex changes the keys of chunks": func(t *testing.T, from, elsewhere smallStore) {
		to := from.amended("v13, index: {prefix: index_", "v11, index: {prefix: moved_")
		require.NotContains(t, from.migrateTo(to, cli.ExitOK), "Remove them", "a dry run has copied nothing")
		require.Regexp(t, "index_20464/ to index/index_20464/.*remove the old copies.* acme/",
			from.migrateTo(to, cli.ExitOK, "-write", "-from=2026-01-11"))
		require.NotContains(t, from.migrateTo(elsewhere, cli.ExitOK, "-write"), "Remove them")
		sameTables := from.amended("store: boltdb-shipper", "store: tsdb")
		require.NotContains(t, from.migrateTo(sameTables, cli.ExitOK, "-write"), "Remove them")
	},
	"the source is running": func(t *testing.T, from, to smallStore) {
		from.lockWAL(from, time.Now().Add(-2*time.Hour))
		path := from.crash("9 cid")
		output := from.migrateTo(to, cli.ExitOK, "-write", "-verify")
		require.Contains(t, output, "this is a trial")
		require.Contains(t, output, "1 chunk too new to judge")
		require.NotContains(t, output, "verified")

		anHourAgo := time.Now().Add(-time.Hour)
		require.NoError(t, os.Chtimes(path, anHourAgo, anHourAgo))
		from.migrateTo(to, cli.ExitFindings, "-verify")
	},
	"a store has started after the crash": func(t *testing.T, from, to smallStore) {
		from.crash("9 cid")
		from.lockWAL(from, time.Now().Add(time.Second))
		from.migrateTo(to, cli.ExitFindings, "-write", "-verify")

		// The new store has uploaded the index rows that the crash has left.
		to.flush("9 cid")
		require.NoError(t, os.RemoveAll(filepath.Join(to.c.Bucket, "acme")))
		from.migrateTo(to, cli.ExitFindings, "-write", "-verify")
	},
	"the log has an unflushed line": func(t *testing.T, from, to smallStore) {
		dir := from.open().cfg.Ingester.WAL.Dir
		require.NotContains(t, from.migrateTo(to, cli.ExitOK, "-write", "-verify"), dir)
		from.logUnflushedLine()
		require.Contains(t, from.migrateTo(to, cli.ExitFindings, "-verify"), dir+" has unflushed lines")
		require.NotContains(t, from.migrateTo(to, cli.ExitOK, "-verify", "-from=2026-01-11"), dir)
		from.lockWAL(to, time.Now())
		require.Contains(t, from.migrateTo(to, cli.ExitOK, "-verify"), "verified", "the log is the new store's")
	},
	"a backup says what it lacks": func(t *testing.T, from, _ smallStore) {
		backUp := from.backUp
		from.crash("2 bob")
		require.NotContains(t, backUp(), "index lacks")
		from.crash("9 cid")
		require.Contains(t, backUp(), "not included: 1 chunk of 2026-01-11 that the store's index lacks")
		from.lockWAL(from, time.Now().Add(-time.Hour))
		require.NotContains(t, backUp(), "index lacks")
	},
}

func TestChunksLeftBehind(t *testing.T) {
	for name, run := range auditedMigrations {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			from, to := newSmallStore(t, schema.StoreBoltDB), newSmallStore(t, schema.StoreTSDB)
			from.flush("1 ann", "2 bob")
			from.flush("8 bob")
			run(t, from, to)
		})
	}
}

// stoppedStore is a store with a random history, and the lines that it has flushed and not deleted.
type stoppedStore struct {
	smallStore
	rnd  *rand.Rand
	kept []string
	// former is the store of an earlier period, or nil.
	former *smallStore
}

// randomPeriods returns a store in a bucket, with a period for each of the two days.
func randomPeriods(t *testing.T, rnd *rand.Rand, bucket, prefix string) smallStore {
	var periods []string
	for i, day := range []string{"2026-01-01", "2026-01-11"} {
		periods = append(periods, fmt.Sprintf(
			"{from: %s, store: %s, object_store: filesystem, schema: v%d, index: {prefix: %s%d_, period: 24h}}",
			day, []string{schema.StoreBoltDB, schema.StoreTSDB}[rnd.IntN(2)], 11+rnd.IntN(3), prefix, i))
	}
	b := &bench{t: t, c: &lokibuckets.Case{Bucket: bucket}, mergeAfter: time.Duration(rnd.IntN(2)) * time.Hour}
	b.config = b.writeConfig(bucket, strings.Join(periods, "\n  - ")+
		"\ncompactor: {retention_enabled: true, delete_request_store: filesystem}")
	return smallStore{b}
}

// someLines returns a replica of earlier lines, or adds new lines of some users.
func (s *stoppedStore) someLines(users ...string) (lines []string) {
	isReplica := s.rnd.IntN(2) == 0
	for range 1 + s.rnd.IntN(3) {
		line := s.kept[s.rnd.IntN(len(s.kept))]
		if !isReplica {
			line = fmt.Sprint(s.rnd.IntN(10), " ", users[s.rnd.IntN(len(users))], " ", len(s.kept))
			s.kept = append(s.kept, line)
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

func (s *stoppedStore) play() {
	s.kept = []string{"0 bob", "9 bob"}
	s.flush(s.kept...)
	users := []string{"ann", "bob"}
	for range 6 {
		switch step := s.rnd.IntN(10); {
		case step < 4:
			s.flush(s.someLines(users...)...)
		case step < 6:
			s.crash(s.someLines(users...)...)
		case step < 8:
			s.compact()
		case step == 8 && len(users) == 2:
			s.request()
			s.compact()
			users = users[1:]
			s.kept = slices.DeleteFunc(s.kept, func(line string) bool { return strings.Contains(line, "ann") })
		case step == 9:
			requests, err := deletesOf(s.t.Context(), s.open())
			require.NoError(s.t, err)
			if all := requests.Requests("acme"); len(all) == 0 || all[0].Status() == deletes.Processed {
				s.loseMarks() // Loki has its marks on a disk.
			}
		}
	}
}

// The law: the migration of a stopped store is verified if and only if the destination has all flushed lines of the
// selected days, whatever the file lacks or names, and whoever holds the lock. Otherwise, the advice of the command
// leads there. Afterwards, the leftovers of the old store harm neither a rebuild nor a backup of the new one.
func TestVerifiedMeansThatNoLineIsLeft(t *testing.T) {
	for seed := range uint64(testshort.Rounds(40)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			rnd := rand.New(rand.NewPCG(seed, 1))
			from := &stoppedStore{smallStore: randomPeriods(t, rnd, t.TempDir(), "old"), rnd: rnd}
			from.play()
			to := randomPeriods(t, rnd, []string{t.TempDir(), from.c.Bucket}[rnd.IntN(2)], "new")
			source := from.smallStore
			switch rnd.IntN(8) {
			case 0, 1:
				source = source.amended(fmt.Sprint("prefix: old", rnd.IntN(2)), "prefix: wrong")
			case 2, 3:
				// The file names the store of a former period, which has lines of its own or only copies.
				former := randomPeriods(t, rnd, t.TempDir(), "former")
				from.kept = append(from.kept, []string{"0 bob", "1 cid"}[rnd.IntN(2)])
				former.flush(from.kept[len(from.kept)-1])
				source = source.naming(former.c.Bucket)
				from.former = &former
			case 4:
				source = source.naming([]string{to.c.Bucket, t.TempDir() + "/absent"}[rnd.IntN(2)])
			case 5:
				source = source.with(tableManager(true))
			}
			if rnd.IntN(2) == 0 {
				from.lockWAL(to, time.Now().Add(-time.Hour))
			}
			days := []struct{ flag, seconds string }{
				{"-from=2025-01-01", "0123456789"}, {"-to=2026-01-10", "01234"}, {"-from=2026-01-11", "56789"},
			}[rnd.IntN(3)]
			missing := func() []string {
				copied := to.indexedLines()
				return slices.DeleteFunc(slices.Clone(from.kept), func(line string) bool {
					return !strings.Contains(days.seconds, line[:1]) || slices.Contains(copied, line)
				})
			}

			code, stdout, stderr := from.run("migrate", "-config.file="+source.config, "-to.config.file="+to.config,
				"-write", "-verify", days.flag)
			if len(missing()) == 0 {
				require.Equal(t, cli.ExitOK, code, stdout+stderr)
			} else {
				require.Equal(t, cli.ExitFindings, code, "%q is missing:\n%s", missing(), stdout+stderr)
				require.Contains(t, stdout, "not copied: ")
			}

			from.on(cli.ExitOK, "rebuild-index", "-write")
			from.migrateTo(to, cli.ExitOK, "-write", "-verify")
			if from.former != nil {
				from.former.migrateTo(to, cli.ExitOK, "-write")
			}
			require.Empty(t, missing())

			to.compact()
			to.sweepOwnLayout()
			to.on(cli.ExitOK, "rebuild-index", "-write")
			require.Empty(t, missing())
			require.NotContains(t, to.backUp(), "index lacks")
		})
	}
}

// sweepOwnLayout removes the unindexed chunks that the store's own schema has written, as its compactor does.
func (s smallStore) sweepOwnLayout() {
	o, ctx := s.open(), s.t.Context()
	listing, err := o.List(ctx, fsck.AllDays, func(int64) {})
	require.NoError(s.t, err)
	named, err := o.Indexed(ctx, fsck.AllDays, nil)
	require.NoError(s.t, err)
	for _, object := range listing.Objects {
		_, isNamed := fsck.NewChunkSet(o.Bucket, named).Find(object.ChunkRef)
		if in := o.StoreOf(object.ChunkName); !isNamed && object.ChunkName == o.NameOf(object.ChunkRef) {
			require.NoError(s.t, in.Bucket.Delete(ctx, in.ChunkKey(object.ChunkName)))
		}
	}
}
