package completeness

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/ring"
)

const complete = ""

// history is a history of the members a, b, c and d with three replicas, and the warning of a query of c after it.
type history struct {
	name string
	play func(c *testCluster)
	want string
}

func checkHistories(t *testing.T, histories []history) {
	t.Helper()
	for _, h := range histories {
		t.Run(h.name, func(t *testing.T) {
			inCluster(t, 3, []string{"a", "b", "c", "d"}, func(t *testing.T, c *testCluster) {
				h.play(c)
				if got := c.warnings("c"); h.want == complete {
					require.Empty(t, got)
				} else {
					require.Equal(t, []string{h.want}, got)
				}
			})
		})
	}
}

func TestPlacements(t *testing.T) {
	checkHistories(t, []history{
		{"two die", func(c *testCluster) { c.kill("a", "b") }, complete},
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
		{"the writer restarts without its hints", func(c *testCluster) {
			c.hint("d", "a", "b")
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
		{"the only holder leaves, then another member dies", func(c *testCluster) {
			c.write("d", "a")
			c.leave("a")
			c.kill("b")
		}, complete},
		{"the only holder is renamed and dies", func(c *testCluster) {
			c.write("d", "a")
			c.kill("a")
			require.NoError(c.t, os.Rename(filepath.Join(c.dir, "a"), filepath.Join(c.dir, "e")))
			c.start("e")
			c.change(func() { c.unlistLocked("a") })
			pass(time.Minute)
			require.Empty(c.t, c.awaited("c"))
			c.kill("e")
		}, WarnUnreplicated},
		{"a holder flushes, then the holders die", func(c *testCluster) {
			c.write("a", "a", "b")
			c.flush("b")
			c.kill("a", "b")
		}, complete},
		{"only the writer flushes, then the holders die", func(c *testCluster) {
			c.write("d", "a", "b")
			c.flush("d")
			c.kill("a", "b")
		}, WarnUnreplicated},
		{"hints are replayed, then the holders die at once", func(c *testCluster) {
			c.hint("a", "a", "b")
			c.running["a"].Unpin(c.t.Context(), on("a", "b"))
			c.kill("a", "b")
		}, complete},
		{"a write comes before the reader starts", func(c *testCluster) {
			c.kill("c")
			c.write("a", "a")
			c.kill("a")
			c.start("c")
		}, WarnUnreplicated},
		{"all die, and all but one start again", func(c *testCluster) {
			c.kill("a", "b", "c", "d")
			c.start("b", "c", "d")
		}, complete},
		{"a member is cut off", func(c *testCluster) { c.setCut("a", true) }, complete},
		{"a member is cut off and takes a write", func(c *testCluster) {
			c.setCut("a", true)
			c.write("a", "a")
		}, WarnUnreplicated},
		{"a member is cut off, takes a write and flushes", func(c *testCluster) {
			c.setCut("a", true)
			c.write("a", "a")
			c.flush("a")
		}, complete},
		{"the reader is cut off while the holders write and die", func(c *testCluster) {
			c.setCut("c", true)
			c.write("a", "a", "b")
			c.kill("a", "b")
			c.setCut("c", false)
		}, WarnUnreplicated},
	})
}

func TestMembersOutsideTheRing(t *testing.T) {
	forget := func(c *testCluster, id string) {
		c.remove(id)
		require.NoError(c.t, c.running["b"].GiveUp(c.t.Context(), id))
		pass(time.Second)
	}
	writeAlone := func(c *testCluster, id string) {
		require.Empty(c.t, c.warnings("c")) // The reader has a view that is as new as can be.
		c.setCut(id, true)
		c.start(id)
		c.write(id, id)
		c.kill(id)
	}
	checkHistories(t, []history{
		{"dead members are removed one by one", func(c *testCluster) {
			c.remove("a")
			c.remove("b")
			c.kill("d")
		}, WarnTooMany},
		{"a forgotten member counts as a missing replica", func(c *testCluster) {
			forget(c, "a")
			c.kill("b", "d")
		}, WarnTooMany},
		{"the reader gets a new disk after a member was removed", func(c *testCluster) {
			c.remove("a")
			c.leave("c")
			c.wipe("c")
			c.start("c")
			c.kill("b", "d")
		}, WarnTooMany},
		{"removed members stop counting", func(c *testCluster) {
			c.remove("a")
			c.remove("b")
			pass(testHorizon + time.Minute)
			c.kill("d")
		}, complete},
		{"removed members stop counting when all have flushed", func(c *testCluster) {
			c.remove("a")
			c.remove("b")
			c.flush("c", "d")
			c.kill("d")
		}, complete},
		{"the only holder is forgotten", func(c *testCluster) { c.write("a", "a"); forget(c, "a") }, complete},
		{"the only holder is removed by logstore.forget_after", func(c *testCluster) {
			c.kill("c")
			c.configure = func(cfg *Config, _ *Deps) { cfg.AwaitFor = 0 }
			c.start("c")
			c.write("a", "a")
			c.remove("a")
		}, complete},
		{"the reader hears late of the removal of a member that has written since", func(c *testCluster) {
			c.write("a", "a")
			pass(time.Minute)
			c.change(func() { c.unlistLocked("a") })
			c.kill("a")
		}, WarnUnreplicated},
		{"a member is removed while it runs and takes writes", func(c *testCluster) {
			c.setCut("a", true)
			pass(time.Minute)
			c.change(func() { c.unlistLocked("a") })
			pass(testHorizon + time.Minute)
			c.write("a", "a")
		}, WarnUnreplicated},
		{"a forgotten member returns and writes alone", func(c *testCluster) {
			forget(c, "a")
			writeAlone(c, "a")
		}, WarnUnreplicated},
		{"the same after its record was removed", func(c *testCluster) {
			forget(c, "a")
			c.flush("b", "c", "d")
			pass(time.Minute)
			writeAlone(c, "a")
		}, WarnUnreplicated},
		{"a member that has left returns and writes alone", func(c *testCluster) {
			c.leave("a")
			writeAlone(c, "a")
		}, WarnUnreplicated},
		{"a new member writes alone", func(c *testCluster) { writeAlone(c, "e") }, WarnUnreplicated},
		{"a new member writes alone and is forgotten", func(c *testCluster) {
			writeAlone(c, "e")
			pass(time.Second)
			require.NoError(c.t, c.running["b"].GiveUp(c.t.Context(), "e"))
		}, complete},
		{"a new member writes alone, and stays silent for long", func(c *testCluster) {
			writeAlone(c, "e")
			c.flush("a", "b", "c", "d")
			pass(testAwaitFor - time.Minute)
		}, WarnUnreplicated},
		{"a member that died before the reader came stops counting when all have flushed", func(c *testCluster) {
			c.remove("a")
			c.leave("c")
			c.wipe("c")
			c.start("c")
			c.flush("b", "c", "d")
			pass(2 * heartbeatPeriod)
			c.kill("b", "d")
		}, complete},
		{"a member of another cluster writes alone", func(c *testCluster) {
			c.configure = func(cfg *Config, _ *Deps) { cfg.Cluster = "other" }
			writeAlone(c, "e")
			pass(viewLifetime)
			c.kill("a")
		}, complete},
		{"one leaves, then two die", func(c *testCluster) { c.leave("a"); c.kill("b", "d") }, complete},
		{"one leaves without the bucket, then two die", func(c *testCluster) {
			c.setOffline("a", true)
			c.leave("a")
			require.Empty(c.t, c.awaited("c"))
			c.kill("b", "d")
		}, WarnTooMany},
		{"one restarts, then two die", func(c *testCluster) {
			c.kill("a")
			c.start("a")
			c.kill("b", "d")
		}, complete},
		{"one restarts without its disk, then two die", func(c *testCluster) {
			c.kill("a")
			c.wipe("a")
			c.start("a")
			require.Empty(c.t, c.awaited("c"))
			c.kill("b", "d")
		}, WarnTooMany},
		{"one restarts without its disk, and dies with another", func(c *testCluster) {
			c.kill("a")
			c.wipe("a")
			c.start("a")
			c.kill("a", "d")
		}, complete},
	})
}

// TestFallback has clusters in which the register may lack placements. Then any missing member causes a warning.
func TestFallback(t *testing.T) {
	restart := func(c *testCluster, configure func(*Config, *Deps)) {
		c.kill("d")
		c.configure = configure
		c.start("d")
		pass(time.Minute)
		require.Empty(c.t, c.warnings("c"))
		c.kill("a")
	}
	checkHistories(t, []history{
		{"a member of an earlier release", func(c *testCluster) {
			restart(c, func(_ *Config, deps *Deps) { deps.Bucket = nil })
		}, WarnUnreplicated},
		{"a member with another bucket", func(c *testCluster) {
			restart(c, func(_ *Config, deps *Deps) { deps.Bucket = objstoretest.NewMemory() })
		}, WarnUnreplicated},
		{"a member that accepts unrecorded writes", func(c *testCluster) {
			restart(c, func(cfg *Config, _ *Deps) { cfg.AcceptUnrecorded = true })
		}, WarnUnreplicated},
		{"a member with one replica", func(c *testCluster) {
			restart(c, func(cfg *Config, _ *Deps) { cfg.Factor = 1 })
		}, WarnTooMany},
		{"the reader does not reach the bucket", func(c *testCluster) { c.setOffline("c", true) }, complete},
		{"the same while a member is dead", func(c *testCluster) {
			c.setOffline("c", true)
			c.kill("a")
		}, WarnUnreplicated},
		{"the records are damaged", func(c *testCluster) {
			c.kill("a", "c")
			for _, key := range c.keys() {
				require.NoError(c.t, c.bucket.Put(c.t.Context(), key, []byte("{")))
			}
			c.start("c")
		}, WarnUnreplicated},
		{"the records are removed, and written again", func(c *testCluster) {
			for _, key := range c.keys() {
				require.NoError(c.t, c.bucket.Delete(c.t.Context(), key))
			}
			pass(heartbeatPeriod + time.Minute)
			c.kill("a")
		}, complete},
	})
}

// TestRecord checks which writes need the bucket.
func TestRecord(t *testing.T) {
	inCluster(t, 3, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		c.write("a", "a", "b")
		c.setOffline("a", true)
		require.NoError(t, c.tryWrite("a", "a", "b"), "the placement is recorded already")
		require.ErrorIs(t, c.tryWrite("a", "a"), ErrUnrecorded)
		c.setOffline("a", false)
		c.change(func() { c.lag = time.Minute })
		require.ErrorIs(t, c.tryWrite("a", "a"), ErrUnrecorded, "readers would not see the record")
		pass(time.Minute)
		require.NoError(t, c.tryWrite("a", "a"))

		c.configure = func(cfg *Config, _ *Deps) { cfg.AcceptUnrecorded = true }
		c.setOffline("d", true)
		c.start("d")
		require.NoError(t, c.tryWrite("d", "d"))
	})
}

// TestSmallCluster checks that a cluster with fewer members than replicas needs the bucket only for its first write.
func TestSmallCluster(t *testing.T) {
	inCluster(t, 3, []string{"a", "b"}, func(t *testing.T, c *testCluster) {
		c.write("a", "a", "b")
		c.flush("a", "b")
		c.setOffline("a", true)
		require.NoError(t, c.tryWrite("a", "a", "b"))
		c.setOffline("a", false)
		c.start("c")
		c.flush("a", "b")
		c.kill("a", "b")
		require.Empty(t, c.warnings("c"))
	})
}

// TestRestartInAnOutage checks which writes a process acknowledges before it has reached the bucket.
func TestRestartInAnOutage(t *testing.T) {
	restart := func(c *testCluster, id string) {
		c.setOffline(id, true)
		c.kill(id)
		c.start(id)
	}
	inCluster(t, 3, []string{"a"}, func(t *testing.T, c *testCluster) {
		restart(c, "a")
		require.NoError(t, c.tryWrite("a", "a"), "a lone member")

		c.start("b")
		c.kill("a")
		require.NotEmpty(t, c.warnings("b"))
	})
	inCluster(t, 3, []string{"a"}, func(t *testing.T, c *testCluster) {
		c.leave("a")
		c.setOffline("a", true)
		c.start("a")
		require.NoError(t, c.tryWrite("a", "a"), "a lone member that has stopped before the outage")
	})
	inCluster(t, 3, []string{"a", "b"}, func(t *testing.T, c *testCluster) {
		restart(c, "b")
		require.NoError(t, c.tryWrite("b", "a", "b"), "all members hold the write")
		require.ErrorIs(t, c.tryWrite("b", "b"), ErrUnrecorded)

		c.setCut("b", true)
		restart(c, "b")
		require.ErrorIs(t, c.tryWrite("b", "b"), ErrUnrecorded, "the register had another member")

		c.setCut("new", true)
		c.setOffline("new", true)
		c.start("new")
		restart(c, "new")
		require.ErrorIs(t, c.tryWrite("new", "new"), ErrUnrecorded, "it has never listed the register")
	})
}

// TestRequests counts the requests to the bucket.
func TestRequests(t *testing.T) {
	inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		a := c.running["a"]
		during := func(fn func()) int64 {
			before := a.requests.Load()
			fn()
			return a.requests.Load() - before
		}
		require.LessOrEqual(t, during(func() { pass(time.Hour) }), int64(2*time.Hour/heartbeatPeriod), "idle")
		pass(time.Minute)
		require.EqualValues(t, 1, during(func() { c.read("a"); c.read("a") }), "reads of a healthy cluster")
		c.kill("b")
		require.EqualValues(t, 1, during(func() {
			request := a.Ticket()
			for range 3 {
				r := a.Begin(t.Context(), request, 0, &logql.FetchStats{})
				r.Miss(t.Context(), &ring.Member{ID: "b", Addr: "b"}, nil)
			}
		}), "reads of one request that miss a member")
	})
}

// TestRegisterShrinks checks that only the newest record of each running member stays in the bucket.
func TestRegisterShrinks(t *testing.T) {
	inCluster(t, 2, []string{"a", "b", "c", "d", "e"}, func(t *testing.T, c *testCluster) {
		c.write("a", "a")
		c.leave("c")
		c.remove("d")
		c.remove("e")
		require.NoError(t, c.running["a"].GiveUp(t.Context(), "e"))
		c.kill("b")
		c.wipe("b")
		c.start("b")
		c.flush("a", "b")
		pass(testHorizon + 2*heartbeatPeriod)
		require.Len(t, c.keys(), 2)
	})
}

// TestReplayDuringRead ends a placement after a read has asked the new holder, and before the old holders fail it. The
// placement begins before the last listing of the reader, or after it.
func TestReplayDuringRead(t *testing.T) {
	for _, seen := range []bool{true, false} {
		inCluster(t, 3, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
			if seen {
				c.hint("a", "a", "b")
			}
			c.read("c")
			if !seen {
				c.hint("a", "a", "b")
			}
			read := c.read("c")
			c.running["a"].Unpin(t.Context(), on("a", "b"))
			c.kill("a", "b")
			read.Miss(t.Context(), &ring.Member{ID: "a", Addr: "a"}, nil)
			require.Equal(t, !seen, read.Incomplete())
			read.Miss(t.Context(), &ring.Member{ID: "b", Addr: "b"}, nil)
			require.True(t, read.Incomplete())
			require.Empty(t, c.warnings("c"))
		})
	}
}

// TestFlushBehindPartition has a member that is cut off write and flush between two reads. Its announcement is lost, so
// the reader must list the index again, and must not use the result that it has cached.
func TestFlushBehindPartition(t *testing.T) {
	inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		require.Zero(t, c.read("c").Version())
		c.setCut("a", true)
		first := c.read("c")
		require.True(t, Of(first.fetches).Cacheable)
		version, refreshes := first.Version(), c.running["c"].refreshes.Load()
		pass(time.Minute)
		require.Equal(t, version, c.read("c").Version())
		c.write("a", "a")
		c.flush("a")
		require.NotEqual(t, version, c.read("c").Version())
		require.Greater(t, c.running["c"].refreshes.Load(), refreshes)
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
		pass(tickPeriod)
		require.False(t, c.running["c"].Holds())
		c.kill("b")
		require.True(t, c.running["c"].Holds())
	})
}

func TestAwaited(t *testing.T) {
	// removed runs a test after the ring has removed the dead member c, and d has left by itself.
	removed := func(name string, test func(t *testing.T, c *testCluster)) {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 2, []string{"a", "b", "c", "d"}, func(t *testing.T, c *testCluster) {
				c.leave("d")
				c.kill("c")
				require.Empty(t, c.awaited("a"), "c is still in the ring")
				c.change(func() { c.unlistLocked("c") })
				require.Equal(t, []string{"c"}, c.awaited("a"))
				require.Equal(t, []string{"c"}, c.awaited("b"))
				test(t, c)
			})
		})
	}
	removed("until it is back", func(t *testing.T, c *testCluster) {
		c.start("c")
		require.Empty(t, c.awaited("a"))
	})
	removed("also by new members", func(t *testing.T, c *testCluster) {
		c.flush("a", "b")
		c.start("e")
		require.Equal(t, []string{"c"}, c.awaited("e"))
	})
	removed("until an operator gives it up at any member", func(t *testing.T, c *testCluster) {
		require.NoError(t, c.running["b"].GiveUp(t.Context(), "c"))
		require.Empty(t, c.awaited("a"))
	})
	removed("also if that member does not reach the bucket for a while", func(t *testing.T, c *testCluster) {
		c.setOffline("b", true)
		require.NoError(t, c.running["b"].GiveUp(t.Context(), "c"))
		c.setOffline("b", false)
		pass(tickPeriod)
		require.Empty(t, c.awaited("a"))
	})
	removed("again if it starts after that", func(t *testing.T, c *testCluster) {
		require.NoError(t, c.running["b"].GiveUp(t.Context(), "c"))
		pass(time.Second)
		c.setCut("c", true)
		c.start("c")
		require.Equal(t, []string{"c"}, c.awaited("a"))
	})
	removed("for a limited time", func(t *testing.T, c *testCluster) {
		pass(testAwaitFor)
		require.Empty(t, c.awaited("a"))
	})
}

// TestPlacementsFile reads and writes the first version of the file. Its placements get into the register.
func TestPlacementsFile(t *testing.T) {
	const golden = `{"version":1,"disk":"D","exposed":[{"members":["a","b"]}],` +
		`"departed":[{"id":"x","zone":"z","dead":true,"crashed":true,"given_up":true,"at":946684800000}]}`
	inCluster(t, 3, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		path := c.running["a"].cfg.File
		c.leave("a")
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
		require.Equal(t, golden[:len(golden)-1]+`,"registered":["b","c"]}`, string(text))
		require.Equal(t, []Placement{on("a", "b")}, a.view.Load().records[a.author].Exposed)
	})
}
