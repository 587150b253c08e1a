package ingester

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/backoff"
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

// stopWithoutStore stops an ingester whose store is away, after it has taken some pushes. It returns the time of the
// transfer.
func stopWithoutStore(t *testing.T, dir string, transfer Transfer, push func(n *node)) (*node, time.Duration) {
	cfg := testConfig(dir)
	cfg.FlushOnShutdown, cfg.ShutdownTimeout = true, 30*time.Second
	// Each retry of a flush encodes its chunk again, which would take most of the test's time.
	cfg.MinBackoff = time.Second
	cfg.MaxBackoff = 5 * time.Second
	away := newMemStore()
	away.putObject = func(context.Context, model.ChunkRef) error { return errors.New("the store is away") }
	n := build(t, cfg, away, nil)
	n.flusher.transfer = transfer
	n.run()
	require.Eventually(t, func() bool { return n.Ready() == nil }, waitLong, waitShort)
	push(n)
	flushEnds := time.Now().Add(20 * time.Second)
	n.end()
	return n, time.Since(flushEnds)
}

func TestHandOverSendsManyChunksInACall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		other := start(t, testConfig(t.TempDir()), newMemStore(), nil)
		defer other.end()
		var calls atomic.Int64
		transfer := func(ctx context.Context, tenant string, streams []writeapi.Stream) error {
			calls.Add(1)
			return other.TransferIn(ctx, tenant, streams)
		}
		var streams []writeapi.Stream
		for i := range 300 {
			streams = append(streams, app(strconv.Itoa(i), at(1, "one")))
		}
		n, _ := stopWithoutStore(t, t.TempDir(), transfer, func(n *node) {
			n.push("t1", streams...)
			n.push("t2", streams[:100]...)
		})
		require.False(t, n.HasUnflushed())
		require.LessOrEqual(t, calls.Load(), int64(2*transfersAtOnce))
		want := append(expect("t1", streams...), expect("t2", streams[:100]...)...)
		require.Equal(t, sorted(want), distinct(inMemory(t, other.Ingester, "t1", "t2")))
	})
}

func TestHandOverGoesOnWhileChunksMove(t *testing.T) {
	begin := func() func() time.Duration {
		first := sync.OnceValue(time.Now)
		return func() time.Duration { return time.Since(first()) }
	}
	for name, test := range map[string]struct {
		answer         func(ctx context.Context, elapsed time.Duration, tenant string) error
		left           int
		least, longest time.Duration
	}{
		"slow peers": {func(ctx context.Context, _ time.Duration, _ string) error {
			return backoff.Sleep(ctx, 2*time.Second)
		}, 0, 20 * time.Second, time.Hour},
		"peers that refuse for a while": {func(_ context.Context, elapsed time.Duration, _ string) error {
			if elapsed < 5*time.Second {
				return writeapi.ErrUnavailable
			}
			return nil
		}, 0, 5 * time.Second, 6 * time.Second},
		"peers that refuse one tenant": {func(_ context.Context, _ time.Duration, tenant string) error {
			if tenant == "t0" {
				return ErrMemory
			}
			return nil
		}, 1, 10 * time.Second, 11 * time.Second},
		"peers that hang": {func(ctx context.Context, _ time.Duration, _ string) error {
			<-ctx.Done()
			return ctx.Err()
		}, 100, 10 * time.Second, 11 * time.Second},
		"no peers": {func(context.Context, time.Duration, string) error {
			return writeapi.ErrNoMember
		}, 100, 0, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				elapsed := begin()
				transfer := func(ctx context.Context, tenant string, _ []writeapi.Stream) error {
					return test.answer(ctx, elapsed(), tenant)
				}
				n, took := stopWithoutStore(t, t.TempDir(), transfer, func(n *node) {
					for i := range 100 {
						n.push("t"+strconv.Itoa(i), app(strconv.Itoa(i), at(1, "one")))
					}
				})
				require.EqualValues(t, test.left, n.flusher.flushes.outstanding.Load())
				require.GreaterOrEqual(t, took, test.least)
				require.Less(t, took, test.longest)
			})
		})
	}
}

// TestHandOverKeepsAChunkUntilAllOfItHasMoved lets the peers take only the first call with entries of a large chunk, in
// each attempt.
func TestHandOverKeepsAChunkUntilAllOfItHasMoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		large := app("a")
		for i := range 3 * transferBytes >> 14 {
			large.Entries = append(large.Entries, at(int64(i+1), strings.Repeat("x", 1<<14)))
		}
		transfer := func(_ context.Context, _ string, streams []writeapi.Stream) error {
			if streams[0].Entries[0].Timestamp != large.Entries[0].Timestamp {
				return writeapi.ErrUnavailable
			}
			return nil
		}
		dir := t.TempDir()
		stopWithoutStore(t, dir, transfer, func(n *node) { n.push("t1", large) })
		again := start(t, testConfig(dir), newMemStore(), nil)
		defer again.end()
		require.Equal(t, len(large.Entries), len(inMemory(t, again.Ingester, "t1")))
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
