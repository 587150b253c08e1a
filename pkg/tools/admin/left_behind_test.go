package admin

import (
	"fmt"
	"math/rand/v2"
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
	"logstore/pkg/tools/cli"
	"logstore/pkg/wal"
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

// lockWAL holds the lock of the write-ahead log as a running store does.
func (s smallStore) lockWAL(since time.Time) {
	path := filepath.Join(s.open().cfg.Ingester.WAL.Dir, "lock")
	held, _, err := fileutil.Flock(path)
	require.NoError(s.t, err)
	require.NoError(s.t, os.Chtimes(path, since, since))
	s.t.Cleanup(func() { require.NoError(s.t, held.Release()) })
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
	"an unindexed chunk has expired": func(_ *testing.T, from, to smallStore) {
		from.crash("3 cid")
		limits := func(text string) smallStore { return from.amended("common:", "limits_config: "+text+"\ncommon:") }
		limits("{retention_period: 24h}").migrateTo(to, cli.ExitOK, "-write", "-verify")
		limits(`{retention_stream: [{selector: '{app="api"}', period: 24h}]}`).migrateTo(to, cli.ExitOK, "-verify")
		limits(`{retention_stream: [{selector: '{app="db"}', period: 24h}]}`).migrateTo(to, cli.ExitFindings, "-verify")
	},
	"a pending request may still be cancelled": func(_ *testing.T, from, to smallStore) {
		from.crash("3 ann")
		from.request()
		from.migrateTo(to, cli.ExitFindings, "-write", "-verify")
	},
	"the new store writes to the same bucket": func(_ *testing.T, from, _ smallStore) {
		to := from.amended("prefix: index_", "prefix: moved_")
		from.migrateTo(to, cli.ExitOK, "-write", "-verify")
		to.flush("3 own")
		require.NotContains(from.t, from.migrateTo(to, cli.ExitFindings, "-verify"), "not copied")
	},
	"the source is running": func(t *testing.T, from, to smallStore) {
		from.lockWAL(time.Now().Add(-2 * time.Hour))
		path := from.crash("9 cid")
		output := from.migrateTo(to, cli.ExitOK, "-write", "-verify")
		require.Contains(t, output, "this is a trial")
		require.Contains(t, output, "1 chunk too new to judge")
		require.NotContains(t, output, "verified")

		anHourAgo := time.Now().Add(-time.Hour)
		require.NoError(t, os.Chtimes(path, anHourAgo, anHourAgo))
		from.migrateTo(to, cli.ExitFindings, "-verify")
	},
	"the new store runs in the directories of a crashed one": func(t *testing.T, from, to smallStore) {
		from.crash("9 cid")
		from.lockWAL(time.Now().Add(time.Second))
		from.migrateTo(to, cli.ExitFindings, "-write", "-verify")

		// The new store has uploaded the index rows that the crash has left.
		to.flush("9 cid")
		require.NoError(t, os.RemoveAll(filepath.Join(to.c.Bucket, "acme")))
		from.migrateTo(to, cli.ExitFindings, "-write", "-verify")
	},
	"the log has an unflushed line": func(t *testing.T, from, to smallStore) {
		dir := from.open().cfg.Ingester.WAL.Dir
		require.NotContains(t, from.migrateTo(to, cli.ExitOK, "-write", "-verify"), dir)
		log, err := wal.Open(wal.Config{Dir: filepath.Join(dir, "data"), SegmentSize: 1 << 20}, wal.OS)
		require.NoError(t, err)
		// This is a push of the line "x" at the time 1 (pkg/ingester/FORMAT.md).
		push := []byte{1, 0, 1, 1, 3, 0, 0, 0, 2, 1, 'x', 0, 0, 0, 0}
		_, err = log.Append(append(make([]byte, wal.HeaderSize), push...), log.Segment())
		require.NoError(t, err)
		require.NoError(t, log.Close())
		require.Contains(t, from.migrateTo(to, cli.ExitOK, "-verify"), dir+" has unflushed lines")
		require.NotContains(t, from.migrateTo(to, cli.ExitOK, "-verify", "-from=2026-01-11"), dir)
	},
	"a backup says what it lacks": func(t *testing.T, from, _ smallStore) {
		r := newRig(t)
		backUp := func() string { return r.run(cli.ExitOK, "backup", "-config.file="+from.config, r.dir+"/backup") }
		from.crash("2 bob")
		require.NotContains(t, backUp(), "index lacks")
		from.crash("9 cid")
		require.Contains(t, backUp(), "not included: 1 chunk of 2026-01-11 that the store's index lacks")
		from.lockWAL(time.Now().Add(-time.Hour))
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
// selected days. Otherwise, the advice of the command leads there.
func TestVerifiedMeansThatNoLineIsLeft(t *testing.T) {
	for seed := range uint64(testshort.Rounds(40)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			rnd := rand.New(rand.NewPCG(seed, 1))
			from := &stoppedStore{smallStore: randomPeriods(t, rnd, t.TempDir(), "old"), rnd: rnd}
			from.play()
			to := randomPeriods(t, rnd, []string{t.TempDir(), from.c.Bucket}[rnd.IntN(2)], "new")
			source := from.smallStore
			if rnd.IntN(4) == 0 {
				source = source.amended(fmt.Sprint("prefix: old", rnd.IntN(2)), "prefix: wrong")
			}
			days := []struct{ flag, seconds string }{
				{"-from=2026-01-01", "0123456789"}, {"-to=2026-01-10", "01234"}, {"-from=2026-01-11", "56789"},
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
				return
			}
			require.Equal(t, cli.ExitFindings, code, "%q is missing:\n%s", missing(), stdout+stderr)
			require.Contains(t, stdout, "not copied: ")
			from.on(cli.ExitOK, "rebuild-index", "-write")
			from.migrateTo(to, cli.ExitOK, "-write", "-verify", days.flag)
			require.Empty(t, missing())
		})
	}
}
