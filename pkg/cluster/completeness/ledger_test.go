package completeness

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/ring"
)

// TestHistories plays a history on the members a, b, c and d with three replicas, and then queries c.
func TestHistories(t *testing.T) {
	const complete = ""
	cut := func(c *testCluster, id string, on bool) { c.change(func() { c.cut[id] = on }) }
	wipe := func(c *testCluster, id string) { require.NoError(c.t, os.RemoveAll(filepath.Join(c.dir, id))) }
	forget := func(c *testCluster, id string) {
		c.kill(id)
		pass(time.Minute)
		c.change(func() { c.unlistLocked(id) })
		pass(time.Second)
	}
	for _, tc := range []struct {
		name    string
		history func(c *testCluster)
		want    string
	}{
		{"two die", func(c *testCluster) { c.kill("a", "b"); pass(time.Minute) }, complete},
		{"three die", func(c *testCluster) { c.kill("a", "b", "d") }, WarnTooMany},
		{"the holders die right after the write", func(c *testCluster) {
			c.write("a", "a", "b")
			c.kill("a", "b")
		}, WarnUnreplicated},
		{"one of the holders dies", func(c *testCluster) { c.write("a", "a", "b"); c.kill("a", "d") }, complete},
		{"the holders of another member's write die", func(c *testCluster) {
			c.write("d", "a", "b")
			c.kill("a", "b")
		}, WarnUnreplicated},
		{"the writer restarts, then the holders die", func(c *testCluster) {
			c.write("a", "a", "b")
			c.kill("a")
			c.start("a")
			pass(time.Minute)
			c.kill("a", "b")
		}, WarnUnreplicated},
		{"the writer cannot save and restarts", func(c *testCluster) {
			wipe(c, "d")
			require.NoError(c.t, os.WriteFile(filepath.Join(c.dir, "d"), nil, 0o600))
			c.write("d", "a", "b")
			c.kill("d")
			c.start("d")
			pass(time.Minute)
			c.kill("a", "b")
		}, WarnUnreplicated},
		{"the writer leaves, then the holders die", func(c *testCluster) {
			c.write("d", "a", "b")
			c.leave("d")
			pass(time.Minute)
			c.kill("a", "b")
		}, WarnUnreplicated},
		{"a holder leaves and returns, then the holders die", func(c *testCluster) {
			c.write("d", "a", "b")
			c.leave("a")
			pass(time.Second)
			c.start("a")
			pass(time.Second)
			c.kill("a", "b")
		}, complete},
		{"a holder flushes, then the holders die", func(c *testCluster) {
			c.write("a", "a", "b")
			pass(time.Second)
			c.change(func() { c.stored["b"] = time.Now() })
			pass(2 * settlePeriod)
			c.kill("a", "b")
		}, complete},
		{"only the writer flushes, then the holders die", func(c *testCluster) {
			c.write("d", "a", "b")
			pass(time.Second)
			c.change(func() { c.stored["d"] = time.Now() })
			pass(2 * settlePeriod)
			c.kill("a", "b")
		}, WarnUnreplicated},
		{"hints are replayed, then the holders die at once", func(c *testCluster) {
			c.running["a"].Pin(on("a", "b"))
			c.running["a"].Announce(c.t.Context(), on("a", "b"))
			c.running["a"].Unpin(c.t.Context(), on("a", "b"))
			c.kill("a", "b")
		}, complete},
		{"the reader restarts beside a witness", func(c *testCluster) {
			c.kill("a", "c")
			pass(time.Minute)
			c.start("c")
		}, complete},
		{"the reader learns a placement from a witness", func(c *testCluster) {
			c.kill("c")
			c.write("a", "a")
			c.kill("a")
			pass(time.Minute)
			c.start("c")
		}, WarnUnreplicated},
		{"the reader restarts without a witness", func(c *testCluster) {
			c.kill("b", "c", "d")
			c.kill("a")
			c.start("b", "c", "d")
			pass(time.Minute)
		}, WarnUnreplicated},
		{"a member is unresponsive", func(c *testCluster) { cut(c, "a", true) }, WarnUnreplicated},
		{"a member is unresponsive and dies", func(c *testCluster) {
			cut(c, "a", true)
			c.write("a", "a")
			c.kill("a")
			cut(c, "a", false)
			pass(time.Minute)
		}, WarnUnreplicated},
		{"the reader is frozen while the holders write and die", func(c *testCluster) {
			c.leave("d")
			pass(time.Second)
			cut(c, "c", true)
			c.write("a", "a", "b")
			c.kill("a", "b")
			cut(c, "c", false)
			pass(0)
		}, WarnUnreplicated},
		{"the reader is frozen while a member dies", func(c *testCluster) {
			cut(c, "c", true)
			c.kill("a")
			pass(time.Minute)
			cut(c, "c", false)
		}, complete},
		{"dead members are removed one by one", func(c *testCluster) {
			forget(c, "a")
			forget(c, "b")
			c.kill("d")
		}, WarnTooMany},
		{"the reader restarts after members were removed", func(c *testCluster) {
			forget(c, "a")
			forget(c, "b")
			c.kill("c")
			c.start("c")
			pass(time.Second)
			c.kill("d")
		}, WarnTooMany},
		{"removed members stop counting", func(c *testCluster) {
			forget(c, "a")
			forget(c, "b")
			pass(testHorizon)
			c.kill("d")
		}, complete},
		{"removed members stop counting when all have flushed", func(c *testCluster) {
			forget(c, "a")
			forget(c, "b")
			c.change(func() { c.stored["c"], c.stored["d"] = time.Now(), time.Now() })
			pass(settlePeriod)
			c.kill("d")
		}, complete},
		{"one restarts, then two die", func(c *testCluster) {
			c.kill("a")
			c.start("a")
			pass(time.Minute)
			c.kill("b", "d")
		}, complete},
		{"one restarts without its disk, then two die", func(c *testCluster) {
			c.kill("a")
			wipe(c, "a")
			c.start("a")
			pass(time.Minute)
			c.kill("b", "d")
		}, WarnTooMany},
		{"one dies beside an earlier release", func(c *testCluster) {
			c.change(func() { c.earlier["d"] = true })
			pass(time.Second)
			c.kill("d")
		}, complete},
		{"two die beside an earlier release", func(c *testCluster) {
			c.change(func() { c.earlier["d"] = true })
			pass(time.Second)
			c.kill("a", "b")
		}, WarnTooMany},
	} {
		t.Run(tc.name, func(t *testing.T) {
			inCluster(t, 3, []string{"a", "b", "c", "d"}, func(t *testing.T, c *testCluster) {
				tc.history(c)
				if got := c.warnings("c"); tc.want == complete {
					require.Empty(t, got)
				} else {
					require.Equal(t, []string{tc.want}, got)
				}
			})
		})
	}
}

// TestWaitOfWrites checks that only a peer that cannot be told delays a write, once, and for its lease at most.
func TestWaitOfWrites(t *testing.T) {
	inCluster(t, 3, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		c.kill("c")
		require.Zero(t, c.write("a", "a", "b"))
		c.change(func() { c.cut["b"] = true })
		require.Equal(t, lease-time.Second/2, c.write("a", "a"))
		require.Zero(t, c.write("a", "a"))
	})
}

// TestReplayDuringRead ends a placement after a read has asked the new holder, and before the old holders fail it.
func TestReplayDuringRead(t *testing.T) {
	inCluster(t, 3, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		c.running["a"].Pin(on("a", "b"))
		c.running["a"].Announce(t.Context(), on("a", "b"))
		fetches := &logql.FetchStats{}
		read := c.running["c"].Begin(fetches)
		pass(0)
		c.running["a"].Unpin(t.Context(), on("a", "b"))
		c.kill("a", "b")
		require.False(t, read.Miss(t.Context(), &ring.Member{ID: "a", Addr: "a"}, nil))
		require.True(t, read.Miss(t.Context(), &ring.Member{ID: "b", Addr: "b"}, nil))
		require.Empty(t, c.warnings("c"))
	})
}

// TestExpected checks for how long a member that has left is waited for, also after a restart.
func TestExpected(t *testing.T) {
	inCluster(t, 3, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		c.leave("c")
		pass(time.Minute)
		c.kill("a", "b")
		c.start("a")
		members, _ := c.running["a"].Expected()
		require.Equal(t, 3, members)
		pass(testHorizon)
		members, _ = c.running["a"].Expected()
		require.Equal(t, 2, members)
	})
}

// TestHolds checks that the ring is asked to keep dead members only while answers lack their lines.
func TestHolds(t *testing.T) {
	inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		c.kill("a")
		pass(time.Second)
		require.False(t, c.running["c"].Holds())
		c.kill("b")
		pass(time.Second)
		require.True(t, c.running["c"].Holds())
	})
}

// TestPlacementsFile reads and writes the first version of the file.
func TestPlacementsFile(t *testing.T) {
	const golden = `{"version":1,"disk":"D","exposed":[{"members":["a","b"]}],` +
		`"departed":[{"id":"x","zone":"z","dead":true,"crashed":true,"given_up":true,"at":946684800000}]}`
	inCluster(t, 3, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		path := c.running["a"].cfg.File
		c.kill("a")
		require.NoError(t, os.WriteFile(path, []byte(golden), 0o600))
		c.start("a")
		a := c.running["a"]
		require.NoError(t, os.Remove(path))
		a.mu.Lock()
		a.changed = true
		a.mu.Unlock()
		a.save()
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, golden, string(text))
	})
}

// TestWatermarks checks that flushed lines count only once the index files of that time are uploaded, even if there is
// always a newer file.
func TestWatermarks(t *testing.T) {
	written, uploaded, flushed := 1, 0, time.Unix(100, 0)
	w := &Watermarks{
		Flushed: func() time.Time { return flushed },
		Barrier: func() func() bool {
			waiting := written
			return func() bool { return uploaded >= waiting }
		},
	}
	require.Zero(t, w.own())
	written, flushed = 2, time.Unix(200, 0)
	require.Zero(t, w.own())
	uploaded = 1
	require.Equal(t, time.Unix(100, 0), w.own())
	uploaded, flushed = 2, time.Unix(300, 0)
	require.Equal(t, time.Unix(300, 0), w.own())
}
