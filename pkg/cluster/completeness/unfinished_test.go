package completeness

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/ring"
)

// killWhileLeaving ends a member that has begun to stop, so that only its peers can tell.
func (c *testCluster) killWhileLeaving(id string) {
	c.change(func() {
		c.ring[slices.IndexFunc(c.ring, func(m ring.Member) bool { return m.ID == id })].State = ring.Leaving
	})
	c.kill(id)
	pass(2 * time.Second)
}

// stopUnfinished ends a member that says so itself, while no peer sees it leave.
func (c *testCluster) stopUnfinished(id string) {
	c.running[id].BeginStop()
	c.running[id].StopUnfinished(c.t.Context())
	c.kill(id)
}

func (c *testCluster) startEmpty(id string) {
	c.wipe(id)
	c.start(id)
	pass(2 * time.Second)
}

func TestUnfinishedStopWarnsOnceItsLastReplicaIsGone(t *testing.T) {
	stop := func(c *testCluster, id string) { c.stopUnfinished(id); c.startEmpty(id) }
	crash := func(c *testCluster, id string) { c.kill(id); c.startEmpty(id) }
	for name, test := range map[string]struct {
		factor  int
		history func(c *testCluster)
		warns   bool
	}{
		"a crash follows":     {2, func(c *testCluster) { stop(c, "a"); crash(c, "b") }, true},
		"a crash comes first": {2, func(c *testCluster) { crash(c, "b"); stop(c, "a") }, true},
		"it is killed": {2, func(c *testCluster) {
			c.killWhileLeaving("a")
			c.startEmpty("a")
			crash(c, "b")
		}, true},
		"the bucket is down": {2, func(c *testCluster) {
			for _, id := range []string{"a", "b", "c"} {
				c.setOffline(id, true)
			}
			c.killWhileLeaving("a")
			c.startEmpty("a")
			crash(c, "b")
			c.setOffline("a", false)
			c.setOffline("c", false)
			c.flush("a", "b", "c")
			c.setOffline("b", false)
		}, true},
		"all witnesses lose their disks": {2, func(c *testCluster) {
			c.killWhileLeaving("a")
			c.kill("b", "c")
			c.startEmpty("a")
			c.startEmpty("b")
			c.startEmpty("c")
		}, true},
		"all are killed in their stops": {2, func(c *testCluster) {
			for _, m := range c.running {
				m.BeginStop()
			}
			pass(2 * time.Second)
			c.kill("a", "b", "c")
			c.startEmpty("a")
			c.startEmpty("b")
			c.startEmpty("c")
		}, true},
		"it loses the next disk, too": {2, func(c *testCluster) { stop(c, "a"); crash(c, "b"); crash(c, "a") }, true},
		"one replica":                 {1, func(c *testCluster) { stop(c, "a") }, true},
		"it is the only holder":       {2, func(c *testCluster) { c.write("a", "a"); stop(c, "a") }, true},

		"the other replicas stay": {2, func(c *testCluster) { stop(c, "a") }, false},
		"a third replica stays":   {3, func(c *testCluster) { stop(c, "a"); crash(c, "b") }, false},
		"the last replica has flushed": {2, func(c *testCluster) {
			stop(c, "a")
			c.flush("b")
			crash(c, "b")
		}, false},
		"the last replica hands over": {2, func(c *testCluster) {
			stop(c, "a")
			c.handOver("b", "a")
			c.startEmpty("b")
		}, false},
		"it returns with its disk": {2, func(c *testCluster) {
			c.stopUnfinished("a")
			c.start("a")
			crash(c, "b")
		}, false},
		"members do not unregister": {2, func(c *testCluster) {
			c.kill("a", "b", "c")
			c.configure = func(cfg *Config, _ *Deps) { cfg.StaysInRing = true }
			c.start("a", "b", "c")
			c.killWhileLeaving("a")
			c.startEmpty("a")
			crash(c, "b")
		}, false},
		"crashes alone": {2, func(c *testCluster) { crash(c, "a"); crash(c, "b") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, test.factor, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
				test.history(c)
				pass(time.Minute)
				c.flush("a", "b", "c")
				pass(time.Minute)
				for _, id := range []string{"a", "b", "c"} {
					require.Equal(t, test.warns, len(c.warnings(id)) > 0, id)
				}
			})
		})
	}
}

func TestWarningOfAGapEnds(t *testing.T) {
	for name, end := range map[string]func(c *testCluster){
		"an operator accepts it": func(c *testCluster) {
			require.False(c.t, c.running["c"].AcceptGap(c.t.Context(), "b"))
			require.True(c.t, c.running["c"].AcceptGap(c.t.Context(), "a"))
			pass(viewLifetime)
		},
		"the horizon passes": func(*testCluster) { pass(testHorizon) },
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
				c.stopUnfinished("a")
				c.kill("b")
				c.startEmpty("a")
				c.startEmpty("b")
				c.flush("a", "b", "c")
				c.kill("c")
				c.start("c")
				missing := c.running["c"].Missing()[0]
				require.Equal(t, "a "+StateLostDisk, missing.ID+" "+missing.State)
				require.True(t, missing.Warns && missing.Forgettable())
				require.Contains(t, missing.Remedy, "POST /ring?forget=a")

				end(c)
				for _, id := range []string{"a", "b", "c"} {
					require.Empty(t, c.warnings(id), id)
				}
				pass(time.Minute)
				c.kill("a")
				require.Empty(t, c.warnings("c"), "the lost disks count as a missing replica no longer")
			})
		})
	}
}

func TestMembersWithTheirDisksCauseNoWarningBeforeTheirRecords(t *testing.T) {
	inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		for _, id := range []string{"a", "b"} {
			c.stopUnfinished(id)
			c.setOffline(id, true)
			c.start(id)
		}
		pass(time.Minute)
		require.Empty(t, c.warnings("c"))
	})
}

func TestGapConcernsNoLaterTimes(t *testing.T) {
	const raised, downtime = 3 * time.Hour, 5 * time.Minute
	for name, test := range map[string]struct {
		stop func(c *testCluster, id string)
		// slack is the time by which the bound may be too late.
		slack time.Duration
	}{
		"the process records its stop": {(*testCluster).stopUnfinished, time.Millisecond},
		"only peers see the stop":      {(*testCluster).killWhileLeaving, downtime + time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 1, nil, func(t *testing.T, c *testCluster) {
				var ahead atomic.Int64
				c.configure = func(_ *Config, deps *Deps) {
					deps.MaxAhead = func() time.Duration { return time.Duration(ahead.Load()) }
				}
				c.start("a", "b")
				// Only earlier processes have seen the limit under which the lines were accepted.
				ahead.Store(int64(raised))
				pass(time.Minute)
				ahead.Store(0)
				c.kill("a", "b")
				c.start("a", "b")
				pass(time.Minute)

				latest := time.Now().Add(raised)
				test.stop(c, "a")
				pass(downtime)
				c.startEmpty("a")
				pass(10 * time.Minute)
				c.start("new")
				pass(time.Minute)
				for id, m := range c.running {
					warnsFrom := func(start time.Time) bool {
						return m.Begin(t.Context(), m.Ticket(), start.UnixNano(), &logql.FetchStats{}).Incomplete()
					}
					require.True(t, warnsFrom(latest), id)
					require.False(t, warnsFrom(latest.Add(test.slack)), id)
				}
			})
		})
	}
}

// The member that gets a push validates its lines, so a replica may hold lines that its own limit would refuse.
func TestGapReachesAsFarAsTheLimitsOfOtherMembers(t *testing.T) {
	const ahead = 3 * time.Hour
	inCluster(t, 1, []string{"a"}, func(t *testing.T, c *testCluster) {
		c.configure = func(_ *Config, deps *Deps) { deps.MaxAhead = func() time.Duration { return ahead } }
		c.start("b")
		c.configure = nil
		pass(time.Minute)
		require.Empty(t, c.warnings("a")) // For this read, a loads the record of b.

		latest := time.Now().Add(ahead)
		c.stopUnfinished("a")
		c.startEmpty("a")
		pass(10 * time.Minute)
		for id, m := range c.running {
			read := m.Begin(t.Context(), m.Ticket(), latest.UnixNano(), &logql.FetchStats{})
			require.True(t, read.Incomplete(), "%s does not warn of lines that only b could accept", id)
		}
	})
}

// Release 0.12.0 repeats the stops of its peers without their bounds.
func TestMergeStopsKeepsTheLowestBound(t *testing.T) {
	stops := []process{{ID: "b"}, {ID: "a"}, {ID: "a", UntilMillis: 9}, {ID: "a", UntilMillis: 7}}
	require.Equal(t, []process{{ID: "a", UntilMillis: 7}, {ID: "b"}}, mergeStops(stops))
}
