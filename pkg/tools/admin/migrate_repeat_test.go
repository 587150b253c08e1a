package admin

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/integration/loki/lokibuckets"
	"logstore/internal/testshort"
	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
	"logstore/pkg/store/fsck"
	"logstore/pkg/tools/cli"
)

// smallStore is a bucket with one stream. Each line begins with a digit, which is its second after smallStoreStart.
// The seconds from 5 on belong to the next day.
type smallStore struct{ *bench }

var smallStoreStart = time.Date(2026, 1, 10, 23, 59, 55, 0, time.UTC)

func newSmallStore(t *testing.T, indexStore string) smallStore {
	b := &bench{t: t, c: &lokibuckets.Case{Bucket: t.TempDir()}}
	b.config = b.writeConfig(b.c.Bucket, fmt.Sprintf("{from: 2026-01-01, store: %s, object_store: filesystem, "+
		"schema: v13, index: {prefix: index_, period: 24h}}\n"+
		"compactor: {retention_enabled: true, delete_request_store: filesystem}", indexStore))
	return smallStore{b}
}

var smallStoreStream = labels.FromStrings("app", "api")

// flush stores a chunk as an ingester does.
func (s smallStore) flush(lines ...string) {
	o, ctx := s.open(), s.t.Context()
	name := s.put(o, lines...)
	require.NoError(s.t, o.WithIndex(ctx, "ingester", func(ix fsck.Index) error {
		return ix.Put(ctx, []schema.IndexEntry{{Ref: name.ChunkRef, Labels: smallStoreStream}})
	}))
}

// put stores the object of a chunk.
func (s smallStore) put(o *opened, lines ...string) schema.ChunkName {
	b := chunk.NewBuilder(chunk.Version4)
	for _, line := range lines {
		at := smallStoreStart.Add(time.Duration(line[0]-'0') * time.Second)
		require.NoError(s.t, b.Append(at.UnixNano(), []byte(line), nil))
	}
	c := b.Chunk()
	c.Tenant, c.Labels, c.Fingerprint = "acme", smallStoreStream, schema.Fingerprint(smallStoreStream)
	object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Snappy})
	require.NoError(s.t, err)
	name := o.NameOf(ref)
	require.NoError(s.t, o.StoreOf(name).Bucket.Put(s.t.Context(), o.StoreOf(name).ChunkKey(name), object))
	return name
}

// request creates a request to delete the lines with "ann".
func (s smallStore) request() { s.requestFor(`{app="api"} |= "ann"`) }

func (s smallStore) requestFor(query string) {
	_, requests := s.compactor(s.open())
	_, err := requests.Add(s.t.Context(), "acme", deletes.Params{
		Query: query,
		Start: smallStoreStart.UnixNano(),
		End:   smallStoreStart.Add(time.Minute).UnixNano(),
	})
	require.NoError(s.t, err)
}

// cancel cancels the only request.
func (s smallStore) cancel() {
	_, requests := s.compactor(s.open())
	require.NoError(s.t, requests.Refresh(s.t.Context()))
	require.NoError(s.t, requests.Cancel(s.t.Context(), "acme", requests.Requests("acme")[0].ID, true))
}

// compact merges the index files and processes the requests. The objects of replaced chunks stay.
func (s smallStore) compact() {
	c, _ := s.compactor(s.open())
	require.NoError(s.t, c.RunOnce(s.t.Context()))
	require.NoError(s.t, c.RunOnce(s.t.Context()))
}

// sweep removes the objects of the chunks that the index does not name.
func (s smallStore) sweep() {
	o, ctx := s.open(), s.t.Context()
	listing, err := o.List(ctx, fsck.AllDays, func(int64) {})
	require.NoError(s.t, err)
	named, err := o.Indexed(ctx, fsck.AllDays, func(int64, int64) {})
	require.NoError(s.t, err)
	for _, object := range listing.Objects {
		if in := o.StoreOf(object.ChunkName); !slices.Contains(named, object.ChunkName) {
			require.NoError(s.t, in.Bucket.Delete(ctx, in.ChunkKey(object.ChunkName)))
		}
	}
}

// requireLines compares the lines of all indexed chunks. A line that is in two chunks counts twice.
func (s smallStore) requireLines(want ...string) {
	s.t.Helper()
	require.ElementsMatch(s.t, want, s.indexedLines())
}

func (s smallStore) indexedLines() []string {
	o := s.open()
	chunks, err := o.Indexed(s.t.Context(), fsck.AllDays, func(int64, int64) {})
	require.NoError(s.t, err)
	var lines []string
	for _, name := range chunks {
		c, _, err := o.Open(s.t.Context(), name)
		require.NoError(s.t, err)
		it := chunk.Iterate(c)
		for it.Next() {
			lines = append(lines, string(it.Line()))
		}
		it.Close()
	}
	return lines
}

// migrateTo runs migrate, and returns all of its output.
func (s smallStore) migrateTo(to smallStore, want int, args ...string) string {
	s.t.Helper()
	args = append([]string{"migrate", "-config.file=" + s.config, "-to.config.file=" + to.config}, args...)
	code, stdout, stderr := s.run(args...)
	require.Equal(s.t, want, code, stdout+stderr)
	return stdout + stderr
}

// Each case begins after a first migration of "1 ann", "2 bob" and "7 bob" in one chunk, and of "8 ann" in another.
var repeatedMigrations = map[string]func(t *testing.T, from, to smallStore){
	"the source deletes": func(t *testing.T, from, to smallStore) {
		from.request()
		from.compact()
		from.sweep()
		from.flush("3 ann again")
		require.Contains(t, from.migrateTo(to, cli.ExitOK), "2 chunks of earlier runs to remove")
		to.requireLines("1 ann", "2 bob", "7 bob", "8 ann")
		for range 2 {
			from.migrateTo(to, cli.ExitOK, "-write", "-verify")
			to.requireLines("2 bob", "3 ann again", "7 bob")
		}
		require.Equal(t, 2, to.check(cli.ExitOK).Leaving, "the compactor removes the objects")
	},
	"the run leaves out a day with deleted lines": func(t *testing.T, from, to smallStore) {
		from.flush("9 new")
		from.migrateTo(to, cli.ExitOK, "-write", "-from=2026-01-11")
		from.request()
		from.compact()
		require.Contains(t, from.migrateTo(to, cli.ExitFailure, "-write", "-from=2026-01-12"),
			"with -from=2026-01-10 -to=2026-01-11")
		require.Contains(t, from.migrateTo(to, cli.ExitFailure, "-write", "-to=2026-01-10"), "without -from and -to")
		from.migrateTo(to, cli.ExitOK, "-write", "-from=2026-01-10", "-to=2026-01-11")
		to.requireLines("2 bob", "7 bob", "9 new")
		from.migrateTo(to, cli.ExitOK, "-write", "-from=2026-01-11")
	},
	"the destination has compacted its index and has other lines": func(_ *testing.T, from, to smallStore) {
		to.flush("4 own")
		to.compact()
		from.request()
		from.compact()
		from.migrateTo(to, cli.ExitOK, "-write")
		to.requireLines("2 bob", "4 own", "7 bob")
		from.migrateTo(to, cli.ExitFindings, "-verify")
	},
	"lines of another source match": func(t *testing.T, from, to smallStore) {
		other := newSmallStore(t, schema.StoreTSDB)
		other.flush("4 ann of another")
		other.migrateTo(to, cli.ExitOK, "-write")
		from.request()
		from.compact()
		require.Contains(t, from.migrateTo(to, cli.ExitFailure, "-write"), "-keep-matching")
		to.requireLines("1 ann", "2 bob", "4 ann of another", "7 bob", "8 ann")
		from.migrateTo(to, cli.ExitOK, "-write", "-keep-matching")
		from.migrateTo(to, cli.ExitOK, "-write")
		to.requireLines("2 bob", "4 ann of another", "7 bob")
	},
	"the origin of a line is unknown": func(_ *testing.T, from, to smallStore) {
		to.flush("4 own", "9 own")
		to.compact()
		from.request()
		from.compact()
		from.sweep()
		for range 2 {
			from.migrateTo(to, cli.ExitFailure, "-write")
		}
	},
	"the destination deletes": func(_ *testing.T, from, to smallStore) {
		from.request()
		from.migrateTo(to, cli.ExitOK, "-write")
		to.compact()
		from.migrateTo(to, cli.ExitOK, "-write", "-verify")
		to.requireLines("2 bob", "7 bob")
		from.cancel()
		from.migrateTo(to, cli.ExitOK, "-write", "-verify")
	},
	"the destination cancels": func(_ *testing.T, from, to smallStore) {
		from.request()
		from.migrateTo(to, cli.ExitOK, "-write")
		to.cancel()
		from.compact()
		from.migrateTo(to, cli.ExitOK, "-write")
		to.requireLines("1 ann", "2 bob", "7 bob", "8 ann", "2 bob", "7 bob")
	},
	"the source loses its chunks": func(t *testing.T, from, to smallStore) {
		from.request()
		from.compact()
		require.NoError(t, os.RemoveAll(filepath.Join(from.c.Bucket, "acme")))
		from.migrateTo(to, cli.ExitFindings, "-write")
		to.requireLines("2 bob", "7 bob")
	},
	"the source merges": func(t *testing.T, from, to smallStore) {
		require.NoError(t, os.RemoveAll(filepath.Join(from.c.Bucket, "index")))
		from.flush("1 ann", "2 bob", "7 bob", "8 ann")
		from.migrateTo(to, cli.ExitOK, "-verify")
		from.migrateTo(to, cli.ExitOK, "-write", "-verify")
		to.requireLines("1 ann", "2 bob", "7 bob", "8 ann")
	},
	"the source merges a chunk whose copy is damaged": func(t *testing.T, from, to smallStore) {
		require.NoError(t, os.Truncate(to.objects("acme/*/*")[0], 100))
		require.NoError(t, os.RemoveAll(filepath.Join(from.c.Bucket, "index")))
		from.flush("1 ann", "2 bob", "7 bob", "8 ann")
		require.Contains(t, from.migrateTo(to, cli.ExitOK, "-write"), "still references chunks that")
	},
	"a line expires in the source": func(t *testing.T, from, to smallStore) {
		require.NoError(t, os.RemoveAll(filepath.Join(from.c.Bucket, "index")))
		from.flush("1 ann", "2 bob", "7 bob")
		from.migrateTo(to, cli.ExitFindings, "-write", "-verify")
		to.requireLines("1 ann", "2 bob", "7 bob", "8 ann")
	},
	"a run is killed before it deletes the old index files": func(t *testing.T, from, to smallStore) {
		before := t.TempDir()
		require.NoError(t, os.CopyFS(before, os.DirFS(filepath.Join(to.c.Bucket, "index"))))
		from.request()
		from.compact()
		from.sweep()
		from.migrateTo(to, cli.ExitOK, "-write")
		require.NoError(t, os.CopyFS(filepath.Join(to.c.Bucket, "index"), os.DirFS(before)))
		from.migrateTo(to, cli.ExitOK, "-write", "-verify")
		to.requireLines("2 bob", "7 bob")
	},
}

func TestRepeatedMigration(t *testing.T) {
	for _, indexStore := range testshort.Cases([]string{schema.StoreTSDB, schema.StoreBoltDB}) {
		for name, run := range repeatedMigrations {
			t.Run(indexStore+"/"+name, func(t *testing.T) {
				t.Parallel()
				from, to := newSmallStore(t, schema.StoreBoltDB), newSmallStore(t, indexStore)
				from.flush("1 ann", "2 bob", "7 bob")
				from.flush("8 ann")
				from.migrateTo(to, cli.ExitOK, "-write", "-verify")
				run(t, from, to)
			})
		}
	}
}
