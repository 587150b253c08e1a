package compactor

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
)

// TestHorizonOfSize removes a day by size. A member that is not the leader knows that before its lookups lack the day,
// and so does a member that starts later.
func TestHorizonOfSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(cfg *Config, _ *limits.Limits) { cfg.MaxBytes = 1 })
		at := time.Now().Add(-5 * 24 * time.Hour)
		w.fill("acme", "a", at, 2)
		watch := w.watch()
		require.EqualValues(t, math.MinInt64, watch.Horizon("acme"))
		w.run()
		time.Sleep(w.cfg.Grace / 2)
		want := (day(at) + 1) * schema.MillisPerDay * nanosPerMilli
		require.Equal(t, want, watch.Horizon("acme"))
		require.Len(t, w.lines("acme"), 2)
		w.settle()
		require.Empty(t, w.lines("acme"))
		w.restart()
		w.run()
		require.Equal(t, want, w.watch().Horizon("acme"))
	})
}

// TestHorizonOfTenant removes streams by a rule that is then taken back. The horizon stays, in one object.
func TestHorizonOfTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(cfg *Config, _ *limits.Limits) { cfg.RetentionEnabled = true })
		at := time.Now().Add(-5*24*time.Hour + time.Minute)
		w.fill("acme", "a", at, 1)
		w.fill("acme", "a", at.Add(-48*time.Hour), 1)
		w.fill("other", "a", at, 1)
		short := limits.DefaultLimits()
		short.RetentionStream = []limits.StreamRetention{{Selector: `{app="a"}`, Period: 48 * time.Hour}}
		require.NoError(t, w.limits.Set("acme", short))
		w.settle()
		require.NoError(t, w.limits.Set("acme", limits.DefaultLimits()))
		w.run()
		watch := w.watch()
		require.Equal(t, at.Truncate(time.Hour).Add(time.Hour).UnixNano(), watch.Horizon("acme"))
		require.EqualValues(t, math.MinInt64, watch.Horizon("other"))
		require.Len(t, w.keys(noticePrefix), 1)
	})
}

// TestLateRetention has a leader that freezes while it notes a mistaken retention. The mistake is mended, and made
// again much later. The late write does not let the second mistake take effect at once.
func TestLateRetention(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(cfg *Config, _ *limits.Limits) {
			cfg.RetentionEnabled, cfg.ShortenAfter = true, time.Hour
		})
		w.fill("acme", "a", time.Now().Add(-5*24*time.Hour), 1)
		w.settle()
		require.NoError(t, w.comp.lock.Release(t.Context()))
		short := limits.DefaultLimits()
		short.RetentionPeriod = 24 * time.Hour
		require.NoError(t, w.limits.Set("acme", short))
		f := newFreezer(w.bucket, func(request string) bool { return request == "put "+retentionKey })
		former, ended := w.member("leader", f), make(chan error)
		go func() { ended <- former.RunOnce(t.Context()) }()
		<-f.frozen
		require.NoError(t, w.limits.Set("acme", limits.DefaultLimits()))
		time.Sleep(2 * time.Hour)
		w.run()
		close(f.thawed)
		require.ErrorIs(t, <-ended, leader.ErrLost)
		require.NoError(t, w.limits.Set("acme", short))
		w.run()
		require.Empty(t, w.keys(marksPrefix))
		w.settle()
		require.Empty(t, w.lines("acme"))
	})
}
