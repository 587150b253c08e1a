package ingester

import (
	"context"
	"errors"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
)

// TestHandOver stops an ingester whose store is unavailable: another one has all entries afterwards, also old ones, and a
// restart finds nothing left.
func TestHandOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		cfg := testConfig(dir)
		cfg.FlushOnShutdown, cfg.ShutdownTimeout = true, 2*time.Second
		away := newMemStore()
		away.putObject = func(context.Context, model.ChunkRef) error { return errors.New("the store is away") }
		store := newMemStore()
		other := start(t, testConfig(t.TempDir()), store, nil)
		defer other.end()
		n := build(t, cfg, away, nil)
		var calls atomic.Int64
		n.flusher.transfer = func(ctx context.Context, tenant string, streams []writeapi.Stream) error {
			calls.Add(1)
			return other.TransferIn(ctx, tenant, streams)
		}
		n.run()
		require.Eventually(t, func() bool { return n.Ready() == nil }, waitLong, waitShort)
		hour := int64(time.Hour)
		streams := []writeapi.Stream{
			app("a", at(5*hour, "one"), at(5*hour+1, "two", "k", "v")),
			app("b", at(5*hour, string(rand16k(1))), at(5*hour+2, string(rand16k(2)))),
		}
		n.push("t1", streams...)
		n.push("t2", streams[0])
		// The other ingester has newer entries of the same stream.
		other.push("t1", app("a", at(50*hour, "newer")))
		n.end()
		require.NotZero(t, calls.Load())
		want := append(expect("t1", append(streams, app("a", at(50*hour, "newer")))...), expect("t2", streams[0])...)
		// The newer entry's chunk ends when older ones arrive, and may be in the store by now, or still in both.
		got := append(inMemory(t, other.Ingester, "t1", "t2"), store.all(t)...)
		require.Equal(t, sorted(want), distinct(got))
		again := start(t, testConfig(dir), newMemStore(), nil)
		defer again.end()
		require.Empty(t, inMemory(t, again.Ingester, "t1", "t2"))
	})
}

// TestHandOverToSlowPeers has calls that would take twice the time of a hand-over one after the other.
func TestHandOverToSlowPeers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := testConfig(t.TempDir())
		cfg.FlushOnShutdown, cfg.ShutdownTimeout = true, 3*time.Second
		away := newMemStore()
		away.putObject = func(context.Context, model.ChunkRef) error { return errors.New("the store is away") }
		n := build(t, cfg, away, nil)
		n.flusher.transfer = func(ctx context.Context, _ string, _ []writeapi.Stream) error {
			time.Sleep(20 * time.Millisecond)
			return ctx.Err()
		}
		n.run()
		require.Eventually(t, func() bool { return n.Ready() == nil }, waitLong, waitShort)
		for i := range 100 {
			n.push("t1", app(strconv.Itoa(i), at(1, "one")))
		}
		n.end()
		require.False(t, n.HasUnflushed())
	})
}

// TestHandOverFails checks that entries that no member accepts stay in the WAL.
func TestHandOverFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		cfg := testConfig(dir)
		cfg.FlushOnShutdown, cfg.ShutdownTimeout = true, time.Second
		away := newMemStore()
		away.putObject = func(context.Context, model.ChunkRef) error { return errors.New("the store is away") }
		n := build(t, cfg, away, nil)
		n.flusher.transfer = func(context.Context, string, []writeapi.Stream) error { return writeapi.ErrUnavailable }
		n.run()
		require.Eventually(t, func() bool { return n.Ready() == nil }, waitLong, waitShort)
		n.push("t1", app("a", at(1, "one")))
		n.end()
		again := start(t, testConfig(dir), newMemStore(), nil)
		defer again.end()
		require.Equal(t, expect("t1", app("a", at(1, "one"))), inMemory(t, again.Ingester, "t1"))
	})
}

// TestHandOverFailsWithoutALog checks that a stop which loses chunks is an error.
func TestHandOverFailsWithoutALog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := testConfig("")
		cfg.FlushOnShutdown, cfg.ShutdownTimeout = true, time.Second
		away := newMemStore()
		away.putObject = func(context.Context, model.ChunkRef) error { return errors.New("the store is away") }
		n := build(t, cfg, away, nil)
		n.flusher.transfer = func(context.Context, string, []writeapi.Stream) error { return writeapi.ErrUnavailable }

		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- n.Run(ctx) }()
		synctest.Wait()
		n.push("t1", app("a", at(1, "one")))
		stop()
		require.ErrorContains(t, <-ended, "1 chunks are lost")
	})
}
