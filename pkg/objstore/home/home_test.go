package home

import (
	"encoding/json"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore/objstoretest"
)

func TestAcceptance(t *testing.T) {
	cfg := Config{Name: kind.Name, Items: kind, Stores: []Store{{Bucket: objstoretest.NewMemory()}}}
	objstoretest.AcceptanceTest(t, New(cfg, newInstallation(t, "", false).member("one").open().logger))
}

func TestMoves(t *testing.T) {
	scenario(t, "there and back", func(_ *testing.T, m *member, old, next *server) {
		m.restart(old)
		m.put("a", "b")
		m.restart(next, old)
		m.requireItems("a", "b")
		m.remove("a")
		m.put("c")
		m.kill()
		m.restart(old)
		m.requireItems("b", "c")
		m.remove("b")
		m.restart(next, old)
		m.requireItems("c")
	})
	scenario(t, "back from a store that was emptied", func(t *testing.T, m *member, old, next *server) {
		m.restart(old)
		m.restart(next, old)
		m.put("a")
		m.shutDown()
		empty(t, next)
		m.defined = []*server{next}
		m.restart(old)
		m.requireItems("a")
	})
	scenario(t, "with a new disk each time", func(_ *testing.T, m *member, old, next *server) {
		m.restart(old)
		m.put("a", "b")
		m.disk = newServer("disk")
		m.restart(next, old)
		m.remove("a")
		m.disk, m.defined = newServer("disk"), []*server{next}
		m.restart(old)
		m.requireItems("b")
	})
	scenario(t, "through a misspelt bucket", func(_ *testing.T, m *member, old, next *server) {
		m.restart(old)
		m.put("a")
		m.restart(newServer("nxet"), old)
		m.restart(next, old)
		m.requireItems("a")
	})
	scenario(t, "once the new store works", func(t *testing.T, m *member, old, next *server) {
		m.restart(old)
		next.down.Store(true)
		m.restart(next, old)
		m.put("a")
		next.down.Store(false)
		time.Sleep(time.Minute)
		requireItems(t, next, "a")
	})
	scenario(t, "once the old store works", func(t *testing.T, m *member, old, next *server) {
		put(t, old, "a")
		old.down.Store(true)
		m.restart(next, old)
		m.put("b")
		old.down.Store(false)
		time.Sleep(time.Minute)
		m.requireItems("a", "b")
		m.remove("a")
		m.restart(next, old)
		m.requireItems("b")
	})
	scenario(t, "not over what another program has written since", func(t *testing.T, m *member, old, next *server) {
		m.restart(old)
		m.restart(next, old)
		m.shutDown()
		time.Sleep(time.Hour)
		put(t, old, "of-loki")
		m.restart(old)
		m.requireItems("of-loki")
	})
}

func TestCrashAtEachWriteOfAMove(t *testing.T) {
	for _, back := range []bool{false, true} {
		for writes, crashed := int64(0), true; crashed; writes++ {
			scenario(t, "", func(_ *testing.T, m *member, old, next *server) {
				m.restart(old)
				m.put("a", "b", "c")
				m.shutDown()
				p := m.open(next, old)
				p.writesLeft.Store(writes)
				m.start(p)
				crashed = p.crashed.Load()
				m.kill()
				m.defined = []*server{next}
				if back {
					m.restart(old)
				} else {
					m.restart(next, old)
				}
				m.remove("a")
				m.restart(next, old)
				m.requireItems("b", "c")
			})
		}
	}
}

func TestOtherStoresChangeNothing(t *testing.T) {
	scenario(t, "the old store gets no request", func(t *testing.T, m *member, old, next *server) {
		m.restart(old)
		m.put("a")
		m.restart(next, old)
		before := old.requests.Load()
		empty(t, old)
		put(t, old, "foreign")
		m.put("b")
		time.Sleep(24 * time.Hour)
		m.restart(next, old)
		m.requireItems("a", "b")
		require.Equal(t, before, old.requests.Load())
	})
	scenario(t, "a wrong bucket", func(t *testing.T, prod *member, old, next *server) {
		staging, own := newInstallation(t, "prod", false).member("one"), newServer("own")
		prod.restart(next)
		prod.put("prod")
		staging.restart(old)
		staging.put("staging")
		for _, stores := range [][]*server{{next}, {old}, {next, old}, {own, old}, {next, old}, {own, old}} {
			staging.restart(stores...)
			requireItems(t, next, "prod")
		}
		staging.requireItems("staging")
	})
	scenario(t, "an empty bucket after a crash", func(t *testing.T, m *member, old, next *server) {
		m.restart(next, old)
		m.put("removed")
		m.kill()
		require.NoError(t, next.Delete(t.Context(), kind.Prefix+"removed")) // A peer has done that.
		put(t, next, "new")
		m.restart(newServer("wrong"), old)
		m.restart(next, old)
		m.requireItems("new")
	})
	scenario(t, "a cluster with another label", func(t *testing.T, prod *member, old, next *server) {
		prod.restart(old)
		prod.put("prod")
		staging := newInstallation(t, "staging", false).member("one")
		staging.restart(next, old)
		staging.requireItems()
	})
	scenario(t, "a cluster that leaves a shared store", func(t *testing.T, prod *member, old, next *server) {
		staging := newInstallation(t, "staging", false).member("one")
		prod.restart(old)
		staging.restart(old)
		prod.put("a")
		staging.restart(next, old)
		staging.remove("a")
		prod.restart(old)
		prod.put("b")
		staging.restart(old)
		prod.requireItems("a", "b")
	})
}

func TestUpgrade(t *testing.T) {
	scenario(t, "with a new period", func(t *testing.T, m *member, old, next *server) {
		put(t, old, "a")
		m.restart(next, old)
		requireItems(t, next, "a")
	})
	scenario(t, "after the last item was removed", func(t *testing.T, m *member, old, next *server) {
		put(t, old, "removed")
		require.NoError(t, next.Put(t.Context(), "lock/1", nil))
		m.restart(next, old)
		m.requireItems()
	})
	scenario(t, "before the mirror was filled", func(t *testing.T, m *member, old, next *server) {
		put(t, old, "a")
		require.NoError(t, next.Put(t.Context(), "lock/1", nil))
		require.NoError(t, next.Put(t.Context(), Prefix+"retention.journal", nil))
		m.restart(next, old)
		m.requireItems("a")
	})
	scenario(t, "and back to a mirror", func(t *testing.T, m *member, old, next *server) {
		for _, s := range []*server{old, next} {
			put(t, s, "a", "b")
			require.NoError(t, s.Put(t.Context(), kind.JournalKey(), nil))
		}
		m.restart(next, old)
		m.remove("a")
		m.restart(old, next)
		m.requireItems("b")
	})
}

func TestMigrateAgain(t *testing.T) {
	scenario(t, "", func(t *testing.T, m *member, old, next *server) {
		there := newInstallation(t, "", false).member("other")
		migrate := func(write bool) int {
			source := m.open(old)
			items, err := source.Items(t.Context())
			require.NoError(t, err)
			n, err := source.Migrate(t.Context(), items, there.open(next).Home, write)
			require.NoError(t, err)
			return n
		}
		put(t, old, "kept", "removed-here", "removed-there")
		require.Equal(t, 3, migrate(false))
		require.Empty(t, objstoretest.Keys(t, next, ""))
		require.Equal(t, 3, migrate(true))

		there.restart(next)
		there.remove("removed-there")
		there.put("own")
		require.NoError(t, old.Delete(t.Context(), kind.Prefix+"removed-here"))
		put(t, old, "new")
		require.Equal(t, 1, migrate(true))
		there.requireItems("kept", "new", "own")
		require.Empty(t, objstoretest.Keys(t, old, Prefix))
	})
}

func TestFormatsVersion1(t *testing.T) {
	for name, value := range map[string]any{"v1.home": &record{}, "v1.json": &note{}} {
		golden, err := os.ReadFile("testdata/" + name)
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(golden, value))
		written, err := json.Marshal(value)
		require.NoError(t, err)
		require.JSONEq(t, string(golden), string(written))
	}
}

func FuzzRecord(f *testing.F) {
	golden, err := os.ReadFile("testdata/v1.home")
	require.NoError(f, err)
	f.Add(golden)
	f.Fuzz(func(t *testing.T, body []byte) {
		b := objstoretest.NewMemory()
		h := newInstallation(t, "", false).member("one").open().Home
		require.NoError(t, b.Put(t.Context(), h.recordKey(), body))
		_, err := h.readRecord(t.Context(), b)
		require.NoError(t, err)
	})
}
