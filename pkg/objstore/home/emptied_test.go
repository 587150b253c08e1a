package home

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

const rulesMarker = Prefix + "rules.marker"

// watch restarts a member with a marker file, and lists its items as the ruler does.
func (m *member) watch(file string, stores ...*server) {
	m.shutDown()
	p := m.open(stores...)
	p.cfg.MarkerFile, p.cfg.Watches = file, func(string) bool { return true }
	m.start(p)
	require.NoError(m.t, p.List(m.t.Context(), kind.Prefix, func(objstore.ObjectInfo) error { return nil }))
}

func TestLostItems(t *testing.T) {
	// Each case begins with a member that has listed two items.
	run := func(name string, test func(t *testing.T, m *member, file string, old, next *server)) {
		scenario(t, name, func(t *testing.T, m *member, old, next *server) {
			file := filepath.Join(t.TempDir(), "rules.marker")
			m.watch(file, old)
			require.NoFileExists(t, file)
			m.put("a", "b")
			m.requireItems("a", "b")
			test(t, m, file, old, next)
		})
	}
	requireLost := func(t *testing.T, m *member, name string) {
		_, err := m.Get(t.Context(), kind.Prefix+name)
		require.ErrorIs(t, err, errEmptied)
	}

	run("the format stays", func(t *testing.T, _ *member, file string, old, _ *server) {
		golden, err := os.ReadFile("testdata/v1.marker")
		require.NoError(t, err)
		written, err := os.ReadFile(file)
		require.NoError(t, err)
		require.JSONEq(t, string(golden), string(written))
		require.JSONEq(t, `{"version":1}`, contents(t, old)["old/"+rulesMarker])
	})
	run("a loss lasts until it is accepted", func(t *testing.T, m *member, file string, old, _ *server) {
		empty(t, old)
		m.put("new")
		m.requireItems("a", "b", "new")
		require.ErrorIs(t, m.Delete(t.Context(), kind.Prefix+"a"), ErrUnsettled)
		m.watch(file, old)
		requireLost(t, m, "a")

		require.NoError(t, os.Remove(file))
		m.requireItems("new")
		m.remove("new")
		m.requireItems()
	})
	run("a loss ends when all items are back", func(t *testing.T, m *member, _ string, old, _ *server) {
		for range 2 {
			empty(t, old)
			put(t, old, "a")
			m.requireItems("a", "b")
			requireLost(t, m, "b")
			put(t, old, "b")
			m.requireItems("a", "b")
			require.Contains(t, contents(t, old), "old/"+rulesMarker)
		}
	})
	run("the marker goes long before the items", func(t *testing.T, m *member, _ string, old, _ *server) {
		require.NoError(t, old.Delete(t.Context(), rulesMarker))
		m.requireItems("a", "b")
		empty(t, old)
		requireLost(t, m, "a")
	})
	run("removals are no loss", func(t *testing.T, m *member, _ string, old, _ *server) {
		require.NoError(t, old.Delete(t.Context(), rulesMarker))
		m.remove("a")
		m.requireItems("b")
		require.NoError(t, old.Delete(t.Context(), kind.Prefix+"b"))
		m.requireItems()
		empty(t, old)
		m.requireItems()
	})
	run("the marker follows a move", func(t *testing.T, m *member, file string, old, next *server) {
		m.watch(file, next, old)
		empty(t, old)
		m.remove("a")
		m.requireItems("b")
		empty(t, next)
		requireLost(t, m, "b")
	})
}
