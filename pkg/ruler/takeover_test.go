package ruler

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/ruler/rules"
)

// TestTakeOver changes the configuration of members from local directories to a bucket: no group is lost, the latest version of
// each is used, and later deletions and changes persist at the next start.
func TestTakeOver(t *testing.T) {
	bucket := objstoretest.NewMemory()
	write := func(dir, name, record string, hour int) {
		t.Helper()
		directory, err := objstore.NewFilesystem(objstore.FilesystemConfig{Directory: dir})
		require.NoError(t, err)
		g := rules.Group{Name: name, Rules: []rules.Rule{{Record: record, Expr: "vector(1)"}}}
		require.NoError(t, directory.Put(t.Context(), groupKey("t", "ns", name), encoded(t, "t", "ns", &g)))
		written := time.Date(2026, 1, 1, hour, 0, 0, 0, time.UTC)
		require.NoError(t, os.Chtimes(filepath.Join(dir, filepath.FromSlash(groupKey("t", "ns", name))), written, written))
	}
	start := func(dir string) (*Store, map[string]string) {
		t.Helper()
		directory, err := objstore.NewFilesystem(objstore.FilesystemConfig{Directory: dir})
		require.NoError(t, err)
		s := NewBucket(bucket, false)
		s.TakeOver(directory)
		got := s.load(t.Context(), "", false)
		require.Empty(t, got.errs)
		out := map[string]string{}
		for _, e := range got.groups["t"]["ns"] {
			out[e.group.Name] = e.group.Rules[0].Record
		}
		return s, out
	}
	one, two := t.TempDir(), t.TempDir()
	write(one, "a", "of_one", 1)
	write(one, "b", "early", 1)
	write(two, "b", "late", 2)
	write(two, "c", "of_two", 2)
	s, got := start(one)
	require.Equal(t, map[string]string{"a": "of_one", "b": "early"}, got)
	require.Equal(t, 2, s.copied())
	_, got = start(two)
	require.Equal(t, map[string]string{"a": "of_one", "b": "late", "c": "of_two"}, got)
	s, got = start(one)
	require.Equal(t, "late", got["b"])
	require.Zero(t, s.copied())

	require.NoError(t, s.objects.delete(t.Context(), "t", "ns", "a"))
	g := rules.Group{Name: "c", Rules: []rules.Rule{{Record: "anew", Expr: "vector(1)"}}}
	require.NoError(t, s.objects.set(t.Context(), "t", "ns", &g))
	_, _ = start(one)
	_, got = start(two)
	require.Equal(t, map[string]string{"b": "late", "c": "anew"}, got)

	// A member was downgraded, and a group was changed there.
	write(two, "c", "back", 5)
	_, got = start(two)
	require.Equal(t, "back", got["c"])

	// A group that was written into the bucket before the first start takes precedence.
	three := t.TempDir()
	write(three, "d", "old", 1)
	g.Name = "d"
	require.NoError(t, s.objects.set(t.Context(), "t", "ns", &g))
	_, got = start(three)
	require.Equal(t, "anew", got["d"])
}
