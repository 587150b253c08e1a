package admin

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/tools/cli"
)

// clear deletes a test line with "ann" by a request, as somebody does who has tried a new store.
func (s smallStore) clear() {
	s.flush("0 ann tried")
	s.request()
	s.compact()
	s.sweep()
}

// identify gives the store an ID, as its first start does.
func (s smallStore) identify(id string) {
	record := []byte(`{"version":1,"id":"` + id + `","state":"home"}`)
	require.NoError(s.t, s.open().NewestIndex().Put(s.t.Context(), "__logstore__/state/retention.home", record))
}

// moved returns a plain copy of the store.
func (s smallStore) moved() smallStore {
	to := newSmallStore(s.t, schema.StoreBoltDB)
	require.NoError(s.t, os.CopyFS(to.c.Bucket, os.DirFS(s.c.Bucket)))
	return to
}

// In each case the source has "1 ann" and "2 bob" on one day, and "8 ann" on the next.
var firstMigrations = map[string]func(t *testing.T, from, to smallStore){
	"an older request filters nothing": func(t *testing.T, from, to smallStore) {
		to.clear()
		output := from.migrateTo(to, cli.ExitOK)
		require.Contains(t, output, "plan for 2026-01-10 of acme: copy 1 chunk")
		require.Contains(t, output, "2 lines to copy despite a processed delete request")
		from.migrateTo(to, cli.ExitOK, "-write", "-verify", "-to=2026-01-10")
		require.Contains(t, from.migrateTo(to, cli.ExitOK, "-write", "-verify"), "1 line copied despite")
		to.requireLines("1 ann", "2 bob", "8 ann")
	},
	"an older request is pending": func(t *testing.T, from, to smallStore) {
		to.request()
		require.Contains(t, from.migrateTo(to, cli.ExitFindings, "-write"), "logstore delete cancel")
		to.compact()
		from.migrateTo(to, cli.ExitFailure, "-write")
		require.Contains(t, from.migrateTo(to, cli.ExitOK, "-write", "-skip-deleted"), "2 lines left out")
		from.migrateTo(to, cli.ExitOK, "-write", "-copy-deleted")
		to.requireLines("1 ann", "2 bob", "8 ann")
	},
	"a later request filters even after the source has moved": func(t *testing.T, from, to smallStore) {
		from.identify("old")
		from.migrateTo(to, cli.ExitOK, "-write")
		to.request()
		to.compact()
		from.moved().migrateTo(to, cli.ExitFailure, "-write")
		from.migrateTo(to, cli.ExitOK, "-write", "-skip-deleted")
		output := from.moved().migrateTo(to, cli.ExitOK)
		require.Contains(t, output, "2026-01-10 of acme: clean 1 chunk")
		require.Contains(t, output, "2026-01-11 of acme: drop 1 chunk")
		require.Contains(t, from.moved().migrateTo(to, cli.ExitOK, "-write", "-verify"), "apart from 2 deleted lines")
		to.requireLines("2 bob")
	},
	"a trial is cleared": func(t *testing.T, from, to smallStore) {
		from.migrateTo(to, cli.ExitOK, "-write", "-from=2026-01-11")
		to.request()
		to.compact()
		before := tree(t, to.c.Bucket)
		require.Regexp(t, "-copy-deleted.*-skip-deleted", from.migrateTo(to, cli.ExitFailure, "-write", "-verify"))
		require.Equal(t, before, tree(t, to.c.Bucket))
		from.migrateTo(to, cli.ExitOK, "-write", "-verify", "-copy-deleted")
		to.requireLines("1 ann", "2 bob", "8 ann")
	},
	"both stores were sent the same request": func(t *testing.T, from, to smallStore) {
		from.migrateTo(to, cli.ExitOK, "-write")
		to.request()
		from.request()
		from.migrateTo(to, cli.ExitOK)
		to.compact()
		require.Contains(t, from.migrateTo(to, cli.ExitOK, "-write", "-verify"), "2 lines left out")
		to.requireLines("2 bob")
		from.cancel()
		from.migrateTo(to, cli.ExitFailure, "-write")
	},
	"an erasure is among the requests": func(t *testing.T, from, to smallStore) {
		from.migrateTo(to, cli.ExitOK, "-write")
		to.request()
		to.requestFor(`{app="api"}`)
		to.compact()
		output := from.migrateTo(to, cli.ExitFailure)
		require.Regexp(t, `acme:\w+ matches 2: {app="api"} \|= "ann"\n`, output)
		require.Regexp(t, `acme:\w+ matches 3: {app="api"}\n`, output)
		require.Contains(t, output, "applies to all")
		require.Equal(t, output, from.migrateTo(to, cli.ExitFailure, "-write"))
		from.request()
		require.NotContains(t, from.migrateTo(to, cli.ExitFailure), `"ann"`)
		require.Contains(t, from.migrateTo(to, cli.ExitOK, "-write", "-verify", "-copy-deleted"), "may hide")
		to.requireLines("2 bob")
	},
	"the request that clears a trial is pending": func(t *testing.T, from, to smallStore) {
		from.migrateTo(to, cli.ExitOK, "-write", "-from=2026-01-11")
		to.request()
		for range 2 {
			require.Contains(t, from.migrateTo(to, cli.ExitFindings, "-write", "-verify"), "hides 2 lines")
		}
		from.migrateTo(to, cli.ExitOK, "-write", "-verify", "-skip-deleted")
	},
	"the source has no chunks": func(t *testing.T, from, to smallStore) {
		from.migrateTo(to, cli.ExitFindings, "-verify", "-from=2026-02-01")
		require.NoError(t, os.RemoveAll(filepath.Join(from.c.Bucket, "index")))
		output := from.migrateTo(to, cli.ExitFindings, "-write", "-verify")
		require.Contains(t, output, from.c.Bucket+" with the prefix index/index_")
		require.NotContains(t, output, "verified")
		require.Contains(t, from.migrateTo(to, cli.ExitOK, "-write"), "found no chunk")
	},
	"an earlier release has run": func(t *testing.T, from, to smallStore) {
		from.migrateTo(to, cli.ExitOK, "-write")
		require.NoError(t, os.Remove(filepath.Join(to.c.Bucket, "__logstore__/migrations.json")))
		to.request()
		to.compact()
		from.migrateTo(to, cli.ExitFailure, "-write")
		require.Contains(t, from.migrateTo(to, cli.ExitOK, "-write", "-skip-deleted"), "2 lines left out")
		to.requireLines("2 bob")
	},
	"another store takes the place of the source": func(t *testing.T, from, to smallStore) {
		from.identify("old")
		from.migrateTo(to, cli.ExitOK, "-write", "-from=2026-01-11")
		to.request()
		to.compact()
		require.NoError(t, os.RemoveAll(filepath.Join(from.c.Bucket, "index")))
		from.identify("other")
		from.flush("3 ann")
		from.migrateTo(to, cli.ExitOK, "-write")
		to.requireLines("3 ann")
	},
	"the destination began as a plain copy": func(t *testing.T, from, _ smallStore) {
		to := from.moved()
		to.request()
		to.compact()
		before := tree(t, to.c.Bucket)
		require.Regexp(t, "-copy-deleted.*-skip-deleted", from.migrateTo(to, cli.ExitFailure, "-write"))
		require.Equal(t, before, tree(t, to.c.Bucket))
		from.migrateTo(to, cli.ExitUsage, "-copy-deleted", "-skip-deleted")
		from.migrateTo(to, cli.ExitOK, "-write", "-skip-deleted")
		from.migrateTo(to, cli.ExitOK, "-write")
		to.requireLines("2 bob")
	},
	"a repair brings no deleted line back": func(t *testing.T, from, to smallStore) {
		from.migrateTo(to, cli.ExitOK, "-write")
		for _, path := range to.objects("acme/*/*") {
			require.NoError(t, os.Truncate(path, 100))
		}
		require.Contains(t, from.migrateTo(to, cli.ExitOK), "2 damaged chunks of the new store to replace")
		to.request()
		to.compact() // It cannot rewrite the chunks, so the index keeps them.
		from.migrateTo(to, cli.ExitFailure, "-write")
		from.migrateTo(to, cli.ExitOK, "-write", "-verify", "-skip-deleted")
		to.requireLines("2 bob")
	},
}

func TestFirstMigration(t *testing.T) {
	for name, run := range firstMigrations {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			from, to := newSmallStore(t, schema.StoreBoltDB), newSmallStore(t, schema.StoreBoltDB)
			from.flush("1 ann", "2 bob")
			from.flush("8 ann")
			run(t, from, to)
		})
	}
}
