package completeness

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"
	"github.com/stretchr/testify/require"
)

// testSurvivor is the member "a" with a running Repairer.
type testSurvivor struct {
	*Repairer
	c       *testCluster
	failing atomic.Bool
	// hanging keeps a flush from returning.
	hanging atomic.Bool
	// cutoffs has the different cutoffs of all attempts to flush. The cluster's lock guards it.
	cutoffs []time.Time
	// answers has the results of Answering, if it is set. The cluster's lock guards it.
	answers chan []string
}

func (s *testSurvivor) FlushBefore(ctx context.Context, cutoff time.Time) error {
	s.c.locked(func() { s.cutoffs = slices.Compact(append(s.cutoffs, cutoff)) })
	for s.hanging.Load() && ctx.Err() == nil {
		time.Sleep(time.Second)
	}
	if s.failing.Load() {
		return errors.New("the bucket takes no chunks")
	}
	return nil
}

func (s *testSurvivor) Answering(ctx context.Context) (ids []string) {
	var answers chan []string
	s.c.locked(func() { ids, answers = slices.Collect(maps.Keys(s.c.running)), s.answers })
	if answers != nil {
		select {
		case ids = <-answers:
		case <-ctx.Done():
		}
	}
	return ids
}

func (s *testSurvivor) flushes() (n int) {
	s.c.locked(func() { n = len(s.cutoffs) })
	return n
}

// exposed returns the causes that the metric shows.
func (s *testSurvivor) exposed() (causes string) {
	page, err := testutil.CollectAndFormat(s, expfmt.TypeTextPlain, "logstore_ring_lines_exposed")
	require.NoError(s.c.t, err)
	for line := range strings.Lines(string(page)) {
		if strings.HasSuffix(line, "} 1\n") {
			causes += strings.Split(line, `"`)[1]
		}
	}
	return causes
}

// startSurvivor restarts the member "a" with its disk, and with a ring that reports a change every second.
func (c *testCluster) startSurvivor() *testSurvivor {
	c.kill("a")
	c.configure = func(_ *Config, deps *Deps) {
		deps.Changed = func() <-chan struct{} {
			changed := make(chan struct{})
			time.AfterFunc(time.Second, func() { close(changed) })
			return changed
		}
	}
	c.start("a")
	c.configure = nil

	m, s := c.running["a"], &testSurvivor{c: c}
	s.Repairer = NewRepairer(m.Ledger, s, time.Minute)
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() { s.Run(ctx) })
	stopLedger := m.stop
	m.stop = func() { cancel(); wg.Wait(); stopLedger() }
	pass(5 * time.Second)
	return s
}

func (c *testCluster) replaceDisk(id string) {
	c.kill(id)
	c.wipe(id)
	c.start(id)
}

func TestSurvivorFlushesOnceForALoss(t *testing.T) {
	for name, test := range map[string]struct {
		cause string
		lose  func(c *testCluster)
	}{
		"empty disk": {StateLostDisk, func(c *testCluster) { c.replaceDisk("b") }},
		"empty disk, recorded late": {StateLostDisk, func(c *testCluster) {
			c.setOffline("b", true)
			c.replaceDisk("b")
			pass(time.Minute)
			c.setOffline("b", false)
		}},
		"forgotten": {StateRemoved, func(c *testCluster) { c.remove("b") }},
		"new name":  {causeReplaced, func(c *testCluster) { c.kill("b"); c.start("d") }},
		"new name, and the old one is forgotten": {StateRemoved, func(c *testCluster) {
			c.kill("b")
			c.start("d")
			pass(time.Minute)
			c.change(func() { c.unlistLocked("b") })
		}},
		"hand-over": {causeHandedOver, func(c *testCluster) { c.running["a"].PeerHandedOver() }},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
				s := c.startSurvivor()
				s.failing.Store(true)
				test.lose(c)
				pass(time.Minute)
				require.Equal(t, test.cause, s.exposed())

				s.failing.Store(false)
				pass(2 * tickPeriod)
				require.Empty(t, s.exposed())
				pass(2 * heartbeatPeriod)
				require.Equal(t, 1, s.flushes())
			})
		})
	}
}

// A flush covers only the lines up to its cutoff, however late it ends.
func TestLossDuringARepairGetsItsOwnFlush(t *testing.T) {
	inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		s := c.startSurvivor()
		s.hanging.Store(true)
		c.replaceDisk("b")
		pass(10 * time.Second)
		require.Equal(t, 1, s.flushes())

		c.replaceDisk("c")
		pass(10 * time.Second)
		require.Equal(t, 1, s.flushes(), "the first flush still runs")

		s.hanging.Store(false)
		pass(2 * tickPeriod)
		require.Equal(t, 2, s.flushes())
		require.Empty(t, s.exposed())
	})
}

func TestSurvivorDoesNotFlushWithoutALoss(t *testing.T) {
	for name, event := range map[string]func(c *testCluster){
		"crash": func(c *testCluster) {
			c.kill("b")
			pass(time.Minute)
			c.start("b")
			pass(2 * retryPeriod) // Only the next listing shows that the disk is the same.
		},
		"clean stop, empty disk":   func(c *testCluster) { c.leave("b"); c.wipe("b"); pass(time.Minute); c.start("b") },
		"clean stop and new name":  func(c *testCluster) { c.leave("b"); c.start("d") },
		"partition":                func(c *testCluster) { c.setCut("b", true) },
		"new member is cut off":    func(c *testCluster) { c.setCut("d", true); c.start("d") },
		"new member, then a crash": func(c *testCluster) { c.start("d"); pass(time.Second); c.kill("b") },
		"restart beside a crash":   func(c *testCluster) { c.kill("b"); c.leave("c"); pass(time.Minute); c.start("c") },
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
				s := c.startSurvivor()
				event(c)
				require.Empty(t, s.exposed())
				pass(2 * heartbeatPeriod)
				require.Zero(t, s.flushes())
			})
		})
	}
}

func TestSingleReplicasNeedNoRepair(t *testing.T) {
	inCluster(t, 1, []string{"a", "b"}, func(t *testing.T, c *testCluster) {
		s := c.startSurvivor()
		c.replaceDisk("b")
		pass(time.Minute)
		require.Zero(t, s.flushes())
	})
}

func TestCrashLoopCausesFewFlushes(t *testing.T) {
	inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
		s := c.startSurvivor()
		for range 30 {
			c.replaceDisk("b")
			pass(10 * time.Second)
		}
		require.Equal(t, 5, s.flushes())
		require.Equal(t, StateLostDisk, s.exposed())

		c.replaceDisk("c")
		pass(5 * time.Second)
		require.Equal(t, 6, s.flushes(), "the loss of another member does not wait")
		require.Empty(t, s.exposed())
	})
}

func TestHandOverOutlastsAnOutageAndARestart(t *testing.T) {
	inCluster(t, 2, []string{"a", "b"}, func(t *testing.T, c *testCluster) {
		c.setOffline("a", true)
		c.running["a"].PeerHandedOver()
		s := c.startSurvivor()
		require.Zero(t, s.flushes(), "chunks stay open while the bucket is down")

		c.setOffline("a", false)
		pass(2 * tickPeriod)
		require.Equal(t, 1, s.flushes())
		require.Zero(t, c.startSurvivor().flushes())
	})
}

// An operator takes the next disk away as soon as the replacement is ready and the metric is 0.
func TestLinesAreExposedBeforeALossIsConfirmed(t *testing.T) {
	t.Run("the failure detector is late", func(t *testing.T) {
		inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
			s := c.startSurvivor()
			answers := make(chan []string)
			c.locked(func() { s.answers = answers })
			c.start("d")
			pass(2 * time.Second)
			require.Equal(t, causeReplaced, s.exposed(), "while the call to b hangs")
			answers <- []string{"a", "c", "d"}
			pass(time.Second)
			require.Equal(t, causeReplaced, s.exposed(), "while the ring takes b for healthy")

			pass(2 * tickPeriod)
			require.Empty(t, s.exposed(), "b was only slow")
			require.Zero(t, s.flushes())
		})
	})
	t.Run("the record of the new disk is late", func(t *testing.T) {
		inCluster(t, 2, []string{"a", "b", "c"}, func(t *testing.T, c *testCluster) {
			s := c.startSurvivor()
			c.setOffline("b", true)
			c.replaceDisk("b")
			require.Equal(t, StateLostDisk, s.exposed())
		})
	})
}
