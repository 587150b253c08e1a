package distributor

import (
	"context"
	"encoding/hex"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/cluster/rpc"
	"logstore/pkg/limits"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// restart gives the cluster's first member a new distributor that keeps its hints in dir, like a process that starts there.
func (c *testCluster) restart(t *testing.T, dir string, set func(*Config, *Deps)) (stop func()) {
	t.Helper()
	overrides, err := limits.New(conformanceLimits())
	require.NoError(t, err)
	cfg := DefaultConfig()
	cfg.ReplicationFactor, cfg.HintsDir = c.factor, dir
	deps := Deps{
		Limits: overrides, Members: oneMember{}, Ingester: c.members[0], ID: "m0", Ring: c, Peers: c, Transfer: c, Registerer: prometheus.NewRegistry(),
		Log: slog.New(slog.DiscardHandler), Isolated: func(context.Context) (bool, time.Duration) { return true, 0 },
	}
	c.ledger = newTestLedger(min(c.factor, len(c.members)))
	deps.Ledger, deps.Watermarks = c.ledger, watermarks(func() (string, time.Time) { return "m0", time.Time{} })
	if set != nil {
		set(&cfg, &deps)
	}
	c.d, err = New(cfg, deps)
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- c.d.Run(ctx) }()
	synctest.Wait()
	return func() {
		cancel()
		require.NoError(t, <-done)
	}
}

// down makes all members but the first unreachable, or reachable again.
func (c *testCluster) down(health rpc.Health) {
	for _, m := range c.members[1:] {
		m.mu.Lock()
		m.health, m.fault = health, none
		if health == rpc.Unavailable {
			m.fault = fails
		}
		m.mu.Unlock()
	}
}

// TestSecondCopies has a member store pushes alone: each line gets a second replica, and no third, as soon as another member
// is available, also if the process was restarted meanwhile.
func TestSecondCopies(t *testing.T) {
	for _, restarted := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c, dir := newTestCluster(t, 3, 2), t.TempDir()
			stop := c.restart(t, dir, nil)
			c.down(rpc.Unavailable)
			_, err := c.push(t)
			require.NoError(t, err)
			require.EqualValues(t, testStreams, c.d.PendingHints())
			time.Sleep(time.Minute)
			least, most := c.copies(t)
			require.Equal(t, [2]int{1, 1}, [2]int{least, most})
			if restarted {
				stop()
				stop = c.restart(t, dir, nil)
				require.EqualValues(t, testStreams, c.d.PendingHints(), "it is remembered")
			}
			c.down(rpc.Healthy)
			time.Sleep(2 * hintReplayPause)
			require.Zero(t, c.d.PendingHints())
			least, most = c.copies(t)
			require.Equal(t, [2]int{2, 2}, [2]int{least, most})
			stop()
			stop = c.restart(t, dir, nil)
			require.Zero(t, c.d.PendingHints())
			stop()
		})
	}
}

// TestNoSecondCopy checks that no hints are kept if there is no other member, or for long if the bucket has the entries.
func TestNoSecondCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 1, 2)
		stop := c.restart(t, t.TempDir(), func(_ *Config, d *Deps) { d.Isolated = func(context.Context) (bool, time.Duration) { return false, 0 } })
		_, err := c.push(t)
		require.NoError(t, err)
		require.Zero(t, c.d.PendingHints())
		stop()

		c = newTestCluster(t, 2, 2)
		var stored atomic.Int64
		stored.Store(time.Now().UnixNano())
		stop = c.restart(t, t.TempDir(), func(_ *Config, d *Deps) {
			d.Watermarks = watermarks(func() (string, time.Time) { return "m0", time.Unix(0, stored.Load()) })
		})
		c.down(rpc.Unavailable)
		time.Sleep(time.Second)
		_, err = c.push(t)
		require.NoError(t, err)
		time.Sleep(2 * hintTrimPeriod)
		require.EqualValues(t, testStreams, c.d.PendingHints())
		stored.Store(time.Now().UnixNano())
		time.Sleep(2 * hintTrimPeriod)
		require.Zero(t, c.d.PendingHints())
		stop()
	})
}

// TestAlone checks that an isolated member rejects pushes after the configured time, and accepts them when another member is
// available again.
func TestAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 3, 2)
		begin := time.Now()
		alone := func(context.Context) (bool, time.Duration) {
			if since := time.Since(begin); since < 2*time.Minute {
				return true, since
			}
			return true, 0
		}
		stop := c.restart(t, t.TempDir(), func(cfg *Config, d *Deps) { cfg.IsolatedFor, d.Isolated = time.Minute, alone })
		_, err := c.push(t)
		require.NoError(t, err)
		time.Sleep(time.Minute + 2*time.Second)
		_, err = c.push(t)
		require.ErrorIs(t, err, ErrIsolated)
		time.Sleep(time.Minute)
		_, err = c.push(t)
		require.NoError(t, err)
		stop()
	})
}

// TestHintsFormat reads and writes a hint in each version.
func TestHintsFormat(t *testing.T) {
	message := rpc.EncodePush([]*writeapi.Stream{{
		Text: `{app="a"}`, Labels: labels.FromStrings("app", "a"), Hash: 7, Entries: []wire.PushEntry{{Timestamp: 1_000_000, Line: []byte("line")}},
	}})
	const head = "80f8b5eeb233" + "01" + "0461636d65"
	const push = "01" + "01" + "0700000000000000" + "097b6170703d2261227d" +
		"00" + "08000000" + "01000000" + "04000000" + "40420f0000000000" + "40420f0000000000" + "80897a" + "046c696e65" + "02"
	for golden, holders := range map[string][]string{
		"01" + head + "066c6f6b692d31" + push:                                  {"loki-1"},
		"02" + head + "01" + "066c6f6b692d31" + "00" + push:                    {"loki-1"},
		"02" + head + "02" + "066c6f6b692d31" + "066c6f6b692d32" + "00" + push: {"loki-1", "loki-2"},
	} {
		rec := &hintRecord{at: time.UnixMilli(1_766_000_000_000), limited: true, tenant: "acme", holders: holders}
		if isWritten := golden[:2] == "02"; isWritten {
			require.Equal(t, golden, hex.EncodeToString(appendHint(nil, rec, message)))
		}
		b, err := hex.DecodeString(golden)
		require.NoError(t, err)
		got, err := readHint(b)
		require.NoError(t, err)
		require.Equal(t, 1, got.push.Streams)
		require.Equal(t, message, got.push.Message())
		got.push = rpc.PushParts{}
		require.Equal(t, rec, got)
		for i := range 20 {
			_, err := readHint(b[:i])
			require.Error(t, err, i)
		}
		b[len(b)-len(message)]++
		_, err = readHint(b)
		require.ErrorContains(t, err, "unsupported version 2", "the version of the push counts")
	}
}
