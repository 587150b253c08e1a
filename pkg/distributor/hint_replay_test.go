package distributor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/cluster/completeness"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/cluster/watermark"
	"logstore/pkg/ring"
)

// testLedger keeps what a distributor tells it.
type testLedger struct {
	expected int
	zones    int

	mu sync.Mutex
	// pins counts the pins of each placement, and exposed has the placements without hints.
	pins     map[string]int
	exposed  map[string]bool
	recorded map[string]bool
	// failure is the error of Record.
	failure error
}

func newTestLedger(expected int) *testLedger {
	return &testLedger{
		expected: expected,
		pins:     map[string]int{},
		exposed:  map[string]bool{},
		recorded: map[string]bool{},
	}
}

func (l *testLedger) with(p completeness.Placement, fn func(name string)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	fn(strings.Join(slices.Concat(p.Members, p.Zones), "+"))
}

func (l *testLedger) Expected() (members, zones int) { return l.expected, l.zones }
func (l *testLedger) Pin(p completeness.Placement)   { l.with(p, func(name string) { l.pins[name]++ }) }

func (l *testLedger) Expose(p completeness.Placement, _ time.Time) {
	l.with(p, func(name string) { l.exposed[name] = true })
}

func (l *testLedger) Transferred(to ...*ring.Member) {
	l.Expose(completeness.Placement{Members: completeness.IDs(to)}, time.Now())
}

func (l *testLedger) Unpin(_ context.Context, p completeness.Placement) {
	l.with(p, func(name string) { l.pins[name]-- })
}

func (l *testLedger) Record(_ context.Context, p completeness.Placement) (err error) {
	l.with(p, func(name string) { l.recorded[name], err = l.failure == nil, l.failure })
	return err
}

// known returns the placements that last, sorted.
func (l *testLedger) known() (list []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	list = slices.Collect(maps.Keys(l.exposed))
	for name, pins := range l.pins {
		if pins > 0 && !l.exposed[name] {
			list = append(list, name)
		}
	}
	slices.Sort(list)
	return list
}

// watermarks returns a Deps.Watermarks at which only one member answers.
func watermarks(mark func() (id string, at time.Time)) func(context.Context) watermark.Marks {
	return func(context.Context) watermark.Marks {
		id, at := mark()
		return watermark.Marks{Members: map[string]time.Time{id: at}}
	}
}

// set changes the health of members. An unavailable one fails pushes.
func (c *testCluster) set(health rpc.Health, members ...int) {
	for _, i := range members {
		m := c.members[i]
		m.mu.Lock()
		m.health, m.fault = health, none
		if health == rpc.Unavailable {
			m.fault = fails
		}
		m.mu.Unlock()
	}
}

// requireState checks the replicas of each line, the pending hints and the placements, after the replay has had time.
func (c *testCluster) requireState(t *testing.T, replicas, hints int, placements ...string) {
	t.Helper()
	time.Sleep(2 * hintTrimPeriod)
	least, most := c.copies(t)
	require.Equal(t, [2]int{replicas, replicas}, [2]int{least, most})
	require.EqualValues(t, hints, c.d.PendingHints())
	require.Equal(t, placements, c.ledger.known())
}

func (c *testCluster) mustPush(t *testing.T) {
	t.Helper()
	_, err := c.push(t)
	require.NoError(t, err)
}

// TestThirdReplica has members come back one after the other: each gets each line once, also after a restart.
func TestThirdReplica(t *testing.T) {
	for _, restarted := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c, dir := newTestCluster(t, 3, 3), t.TempDir()
			stop := c.restart(t, dir, nil)
			c.set(rpc.Unavailable, 1, 2)
			c.mustPush(t)
			c.requireState(t, 1, testStreams, "m0")
			require.True(t, c.ledger.recorded["m0"])
			c.set(rpc.Healthy, 2)
			c.requireState(t, 2, testStreams, "m0+m2")
			if restarted {
				stop()
				stop = c.restart(t, dir, nil)
				require.Equal(t, map[string]int{"m0+m2": 1}, c.ledger.pins)
			}
			c.set(rpc.Healthy, 1)
			c.requireState(t, 3, 0)
			for _, m := range c.members {
				for line, n := range m.lines {
					require.Equal(t, 1, n, "%s on %s", line, m.ID)
				}
			}
			stop()
			files, err := os.ReadDir(dir)
			require.NoError(t, err)
			require.Empty(t, files)
		})
	}
}

// TestBlockedHints has hints that wait for a dead member before hints that another member can take.
func TestBlockedHints(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 3, 3)
		defer c.restart(t, t.TempDir(), nil)()
		c.set(rpc.Unavailable, 2)
		c.mustPush(t)
		time.Sleep(time.Second)
		c.set(rpc.Unavailable, 1)
		c.mustPush(t)
		require.Equal(t, []string{"m0", "m0+m1"}, c.ledger.known())
		c.set(rpc.Healthy, 1)
		time.Sleep(time.Minute)
		require.Equal(t, []string{"m0+m1"}, c.ledger.known())
		require.Len(t, c.members[1].lines, 4*testStreams)
		require.EqualValues(t, 2*testStreams, c.d.PendingHints())
	})
}

// TestTrimByHolder checks that a hint goes when its holder has flushed, and not when this member has.
func TestTrimByHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 2, 2)
		flushedAt := time.Now().Add(time.Minute)
		defer c.restart(t, t.TempDir(), func(_ *Config, d *Deps) {
			d.Watermarks = watermarks(func() (string, time.Time) {
				if time.Now().Before(flushedAt) {
					return "m0", time.Now()
				}
				return "m1", time.Now()
			})
		})()
		c.set(rpc.Unavailable, 0)
		c.mustPush(t)
		c.requireState(t, 1, testStreams, "m1")
		time.Sleep(time.Minute)
		c.requireState(t, 1, 0)
	})
}

// TestHintsAreBounded checks that the placement outlasts hints that are dropped for their size, or for a full disk.
func TestHintsAreBounded(t *testing.T) {
	for _, set := range []func(*Config, *Deps){
		func(cfg *Config, _ *Deps) { cfg.HintsMaxBytes = 100 },
		func(_ *Config, d *Deps) { d.FreeBytes = func() (int64, bool) { return 100, true } },
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newTestCluster(t, 3, 3)
			defer c.restart(t, t.TempDir(), set)()
			c.set(rpc.Unavailable, 2)
			c.mustPush(t)
			require.EqualValues(t, testStreams, c.d.PendingHints())
			c.requireState(t, 2, 0, "m0+m1")
		})
	}
}

// TestSmallCluster checks that a cluster with fewer members than replicas reports its writes, but keeps no hints.
func TestSmallCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 2, 3)
		defer c.restart(t, t.TempDir(), nil)()
		c.mustPush(t)
		c.requireState(t, 2, 0, "m0+m1")
	})
}

// TestStandInZone fails one of three zones, and then two: stand-ins are in another zone as long as there is one.
func TestStandInZone(t *testing.T) {
	for down, want := range map[int][]string{2: nil, 4: {"zone0"}} {
		synctest.Test(t, func(t *testing.T) {
			c := newTestCluster(t, 6, 2)
			for i, m := range c.members {
				m.Zone = fmt.Sprint("zone", []int{0, 1, 2, 1, 0, 2}[i])
			}
			defer c.restart(t, t.TempDir(), func(_ *Config, d *Deps) { d.ZoneAware = true })()
			c.set(rpc.Unavailable, []int{2, 5, 1, 3}[:down]...)
			c.mustPush(t)
			c.requireState(t, 2, 0, want...)
		})
	}
}

// TestZoneComesBack has three replicas in two zones while the third zone is down: that zone gets its replica later.
func TestZoneComesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, dir := newTestCluster(t, 6, 3), t.TempDir()
		for i, m := range c.members {
			m.Zone = fmt.Sprint("zone", i%3)
		}
		zoned := func(_ *Config, d *Deps) { d.ZoneAware, c.ledger.zones = true, 3 }
		stop := c.restart(t, dir, zoned)
		c.set(rpc.Unavailable, 2, 5)
		c.mustPush(t)
		c.requireState(t, 3, testStreams, "zone0+zone1")
		stop()
		defer c.restart(t, dir, zoned)()
		require.Positive(t, c.ledger.pins["zone0+zone1"])
		c.set(rpc.Healthy, 2, 5)
		c.requireState(t, 4, 0)
		require.Equal(t, 2*testStreams, len(c.members[2].lines)+len(c.members[5].lines))
	})
}

// TestInheritedSingleReplicas checks that the hints of single replicas from an earlier run are replayed, although their
// holder has flushed.
func TestInheritedSingleReplicas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, dir := newTestCluster(t, 2, 2), t.TempDir()
		stop := c.restart(t, dir, nil)
		c.down(rpc.Unavailable)
		c.mustPush(t)
		stop()
		defer c.restart(t, dir, func(_ *Config, d *Deps) {
			d.Watermarks = watermarks(func() (string, time.Time) { return "m0", time.Now() })
		})()
		time.Sleep(time.Minute)
		require.EqualValues(t, testStreams, c.d.PendingHints())
		c.down(rpc.Healthy)
		time.Sleep(time.Minute)
		least, _ := c.copies(t)
		require.Equal(t, 2, least)
	})
}

// TestHintsOlderThanDeleteRequest checks that hints are dropped once a newer delete request is processed.
func TestHintsOlderThanDeleteRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, dir := newTestCluster(t, 2, 2), t.TempDir()
		stop := c.restart(t, dir, nil)
		c.down(rpc.Unavailable)
		c.mustPush(t)
		stop()
		time.Sleep(time.Second)
		created := time.Now()
		defer c.restart(t, dir, func(_ *Config, d *Deps) {
			d.Watermarks = func(context.Context) watermark.Marks { return watermark.Marks{Cluster: created} }
		})()
		c.down(rpc.Healthy)
		time.Sleep(time.Minute)
		require.Zero(t, c.d.PendingHints())
		_, most := c.copies(t)
		require.Equal(t, 1, most)
	})
}

// TestUnrecordedWrite checks that only a push that lacks replicas depends on the ledger.
func TestUnrecordedWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 3, 3)
		defer c.restart(t, t.TempDir(), func(*Config, *Deps) { c.ledger.failure = completeness.ErrUnrecorded })()
		c.mustPush(t)
		c.set(rpc.Unavailable, 2)
		_, err := c.push(t)
		failed, ok := errors.AsType[*PushError](err)
		require.True(t, ok, err)
		require.Equal(t, http.StatusServiceUnavailable, failed.Status)
		require.Contains(t, failed.Text, "logstore.accept_unrecorded_writes")
	})
}

// TestEndCopies ends the copies while a slow member is sent hints. No line reaches that member afterwards, also not
// after a restart, and the placement stays known.
func TestEndCopies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, dir := newTestCluster(t, 3, 3), t.TempDir()
		stop := c.restart(t, dir, nil)
		c.set(rpc.Unavailable, 2)
		c.mustPush(t)
		returned := c.members[2]
		lines := func() int {
			returned.mu.Lock()
			defer returned.mu.Unlock()
			return len(returned.lines)
		}
		returned.mu.Lock()
		returned.health, returned.fault = rpc.Healthy, slow
		returned.mu.Unlock()
		time.Sleep(2 * hintReplayPause)
		require.Zero(t, lines(), "the replay is on its way")
		returned.mu.Lock()
		returned.health = rpc.Slow // It gets no further replay.
		returned.mu.Unlock()
		c.set(rpc.Unavailable, 1)
		c.mustPush(t)
		c.set(rpc.Slow, 1)

		require.NoError(t, c.d.EndCopies(t.Context()))
		ended := lines()
		require.Zero(t, c.d.PendingHints())
		require.NotEmpty(t, c.ledger.known())
		stop()
		defer c.restart(t, dir, nil)()
		c.set(rpc.Healthy, 1, 2)
		time.Sleep(time.Minute)
		require.Equal(t, ended, lines())
		require.Len(t, c.members[1].lines, 2*testStreams, "it has only the lines of the first push")
	})
}
