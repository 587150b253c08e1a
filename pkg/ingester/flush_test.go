package ingester

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/writeapi"
)

var errStore = errors.New("the bucket says no")

// TestFlushFailures has a store that fails, hangs and succeeds in part: nothing is lost or stored twice, and everything can
// be queried meanwhile.
func TestFlushFailures(t *testing.T) {
	store := newMemStore()
	var objects, rows atomic.Int64
	store.putObject = func(ctx context.Context, _ model.ChunkRef) error {
		switch objects.Add(1) % 4 {
		case 1:
			return errStore
		case 2:
			<-ctx.Done()
			return ctx.Err()
		}
		return nil
	}
	store.putIndex = func(context.Context, []schema.IndexEntry) error {
		if rows.Add(1)%3 != 0 {
			return errStore
		}
		return nil
	}
	cfg := testConfig(t.TempDir())
	cfg.FlushTimeout = 20 * time.Millisecond
	n := start(t, cfg, store, nil)
	var want []entry
	for k := range 12 {
		s := app(fmt.Sprint("a", k), at(int64(k), "x"), at(int64(k)+1, "y", "m", "v"))
		n.push("t", s)
		want = append(want, expect("t", s)...)
	}
	done := make(chan error)
	go func() { done <- n.FlushWait(context.Background()) }()
	for waiting := true; waiting; {
		require.Equal(t, sorted(want), distinct(append(inMemory(t, n.Ingester, "t"), store.all(t)...)))
		select {
		case err := <-done:
			require.NoError(t, err)
			waiting = false
		case <-time.After(time.Millisecond):
		}
	}
	require.Equal(t, sorted(want), sorted(store.all(t)))
	require.Positive(t, value(t, n, "loki_ingester_chunks_flush_failures_total"))
	require.Zero(t, value(t, n, "loki_ingester_memory_chunks"))
	n.end()
}

// TestIndexFailureDoesNotStoreAgain checks that a chunk whose index rows fail at first is uploaded only once.
func TestIndexFailureDoesNotStoreAgain(t *testing.T) {
	store := newMemStore()
	var calls atomic.Int64
	store.putIndex = func(context.Context, []schema.IndexEntry) error {
		if calls.Add(1) < 5 {
			return errStore
		}
		return nil
	}
	n := start(t, testConfig(t.TempDir()), store, nil)
	n.push("t", app("a", at(1, "x")))
	require.NoError(t, n.FlushWait(context.Background()))
	require.Equal(t, 1, store.objectCalls)
	require.Equal(t, 5, store.indexCalls)
	n.end()
}

// TestKeyOfFlushingChunk checks that a chunk has its object's key before it is indexed.
func TestKeyOfFlushingChunk(t *testing.T) {
	store := newMemStore()
	release := make(chan struct{})
	store.putIndex = func(context.Context, []schema.IndexEntry) error { <-release; return nil }
	n := start(t, testConfig(t.TempDir()), store, nil)
	n.push("t", app("a", at(1, "x")))
	n.Flush()
	ctx := tenant.Inject(context.Background(), "t")
	var key string
	require.Eventually(t, func() bool {
		got, err := n.Select(ctx, logql.Selection{Interval: model.Interval{Start: 0, End: 10}})
		require.NoError(t, err)
		require.Len(t, got, 1)
		key = got[0].Chunks[0].Key()
		return key != ""
	}, waitLong, waitShort)
	close(release)
	require.NoError(t, n.FlushWait(context.Background()))
	for ref := range store.rows {
		require.Equal(t, schema.ContentKey(ref), key)
	}
	n.end()
}

func TestIndexRowsAreBatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := newMemStore()
		n := start(t, testConfig(t.TempDir()), store, nil)
		for k := range 500 {
			n.push("t", app(fmt.Sprint(k), at(1, "x")))
		}
		require.NoError(t, n.FlushWait(context.Background()))
		require.Equal(t, 500, store.count())
		require.Less(t, store.indexCalls, 10)
		n.end()
	})
}

func TestShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		store := newMemStore()
		cfg := testConfig(dir)
		cfg.FlushOnShutdown, cfg.ShutdownTimeout = true, 10*time.Second
		n := start(t, cfg, store, nil)
		a := app("a", at(1, "x"))
		n.push("t", a)
		n.end()
		require.Equal(t, expect("t", a), store.all(t))
		require.Zero(t, n.logs.size())

		// A store that hangs does not delay the end of the process: what is not stored is in the WAL.
		store.set(func() {
			store.putObject = func(ctx context.Context, _ model.ChunkRef) error { <-ctx.Done(); return ctx.Err() }
		})
		cfg.ShutdownTimeout = 50 * time.Millisecond
		n = start(t, cfg, store, nil)
		b := app("b", at(1, "y"))
		n.push("t", b)
		begin := time.Now()
		n.end()
		require.Less(t, time.Since(begin), time.Second)
		store.set(func() { store.putObject = nil })
		n = start(t, cfg, store, nil)
		require.Equal(t, expect("t", b), inMemory(t, n.Ingester, "t"))
		n.end()
	})
}

// TestShutdownWithSilentBucket checks that a shutdown does not wait for a bucket that is known to be unresponsive.
func TestShutdownWithSilentBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := newMemStore()
		store.putObject = func(ctx context.Context, _ model.ChunkRef) error { <-ctx.Done(); return ctx.Err() }
		cfg := testConfig(t.TempDir())
		cfg.FlushOnShutdown, cfg.ShutdownTimeout = true, time.Hour
		n := build(t, cfg, store, nil)
		n.flusher.answering = func(ctx context.Context) (context.Context, func()) {
			ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
			return ctx, cancel
		}
		n.run()
		synctest.Wait()
		a := app("a", at(1, "x"))
		n.push("t", a)
		begin := time.Now()
		n.end()
		require.LessOrEqual(t, time.Since(begin), 6*time.Second)
		store.set(func() { store.putObject = nil })
		n = build(t, cfg, store, nil)
		n.run()
		synctest.Wait()
		require.Equal(t, expect("t", a), inMemory(t, n.Ingester, "t"))
		n.end()
	})
}

// TestShutdownWithoutLog checks that a shutdown that loses entries returns an error.
func TestShutdownWithoutLog(t *testing.T) {
	store := newMemStore()
	store.putObject = func(ctx context.Context, _ model.ChunkRef) error { <-ctx.Done(); return ctx.Err() }
	cfg := testConfig("")
	cfg.FlushOnShutdown, cfg.ShutdownTimeout = true, 50*time.Millisecond
	n := start(t, cfg, store, nil)
	n.push("t", app("a", at(1, "x")))
	n.stop()
	require.ErrorContains(t, <-n.done, "there is no write-ahead log, so 1 chunks are lost")
	n.done <- nil
	n.end()
}

// TestWhenChunksAreFlushed checks when chunks are flushed, and for which reason.
func TestWhenChunksAreFlushed(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	f := func(name, reason string, change func(*Config), push func(n *node), after time.Duration) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cfg := testConfig(t.TempDir())
				change(&cfg)
				store := newMemStore()
				n := build(t, cfg, store, nil)
				n.run()
				synctest.Wait()
				require.NoError(t, n.Ready())
				push(n)
				time.Sleep(after - time.Second)
				synctest.Wait()
				require.Zero(t, store.count(), "too early")
				time.Sleep(cfg.FlushCheck + 2*time.Second)
				synctest.Wait()
				require.Equal(t, 1, store.count(), "too late")
				require.InDelta(t, 1, flushedBecause(t, n, reason), 0)
				n.end()
			})
		})
	}
	one := func(n *node) { n.push("t", app("a", at(1, "x"))) }
	f("idle", "idle", func(*Config) {}, one, DefaultConfig.ChunkIdle)
	f("age on the clock", "max_age", func(c *Config) { c.ChunkIdle, c.MaxChunkAge, c.SmallChunkAge = 24*time.Hour, time.Hour, 0 }, one, time.Hour)
	f("age on the clock, small", "max_age", func(c *Config) { c.MaxChunkAge, c.SmallChunkAge = time.Minute, 20*time.Minute }, one, 20*time.Minute)
	f("age of its entries", "max_age", func(c *Config) { c.ChunkIdle, c.SmallChunkAge = 24*time.Hour, 0 },
		func(n *node) {
			for minute := range int64(122) { // a jump would be a gap that late entries may fill
				n.push("t", app("a", at(minute*int64(time.Minute), "x")))
			}
		}, time.Second)
}

func flushedBecause(t testing.TB, n *node, reason string) float64 {
	t.Helper()
	families, err := n.reg.Gather()
	require.NoError(t, err)
	for _, f := range families {
		if f.GetName() != "loki_ingester_chunks_flushed_total" {
			continue
		}
		for _, m := range f.GetMetric() {
			if m.GetLabel()[0].GetValue() == reason {
				return m.GetCounter().GetValue()
			}
		}
	}
	return 0
}

func TestRetainedChunksLeaveLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := testConfig(t.TempDir())
		cfg.ChunkRetain = time.Hour
		n := build(t, cfg, newMemStore(), nil)
		n.run()
		synctest.Wait()
		n.push("t", app("a", at(1, "x")))
		require.NoError(t, n.FlushWait(context.Background()))
		require.Len(t, inMemory(t, n.Ingester, "t"), 1)
		require.Zero(t, value(t, n, "loki_ingester_memory_chunks"))
		time.Sleep(time.Hour + time.Minute)
		require.Empty(t, inMemory(t, n.Ingester, "t"))
		require.Zero(t, n.memory.used.Load())
		n.end()
	})
}

func TestFullChunks(t *testing.T) {
	cfg := testConfig(t.TempDir())
	cfg.BlockSize, cfg.TargetSize = 8<<10, 64<<10
	store := newMemStore()
	n := start(t, cfg, store, nil)
	var want []entry
	for k := range 3000 {
		s := app("a", at(int64(k), fmt.Sprintf("%d %x", k, rand16k(k)[:100])))
		n.push("t", s)
		want = append(want, expect("t", s)...)
		if k%50 == 49 {
			n.sealed() // a chunk is longer if the sealers do not keep up
		}
	}
	require.Eventually(t, func() bool { return store.count() > 0 && n.flusher.flushes.outstanding.Load() == 0 }, waitLong, waitShort)
	require.Positive(t, flushedBecause(t, n, "full"))
	for ref := range store.objects {
		require.InDelta(t, 80<<10, len(store.objects[ref]), 32<<10)
	}
	require.Equal(t, sorted(want), sorted(append(inMemory(t, n.Ingester, "t"), store.all(t)...)))
	n.end()
}

// TestMemoryLimit fills the memory while the store hangs: pushes are rejected with the name of the limit, queries still work,
// and pushes are accepted when the store responds again.
func TestMemoryLimit(t *testing.T) {
	store := newMemStore()
	var hang atomic.Bool
	hang.Store(true)
	store.putObject = func(ctx context.Context, _ model.ChunkRef) error {
		for hang.Load() && ctx.Err() == nil {
			time.Sleep(time.Millisecond)
		}
		return ctx.Err()
	}
	cfg := testConfig(t.TempDir())
	cfg.MemoryLimit, cfg.HeadLimit, cfg.BlockSize = 2<<20, 1<<20, 16<<10
	n := start(t, cfg, store, nil)
	var want []entry
	var refused error
	pushOne := func(k int) error {
		s := app(fmt.Sprint("a", k%50), at(int64(k), fmt.Sprintf("%x", rand16k(k))))
		err := n.Push(context.Background(), "t", []writeapi.Stream{s})
		if err == nil {
			want = append(want, expect("t", s)...)
		}
		return err
	}
	for k := 0; refused == nil && k < 5000; k++ {
		refused = pushOne(k)
	}
	require.ErrorIs(t, refused, ErrMemory)
	require.ErrorIs(t, refused, writeapi.ErrUnavailable)
	require.ErrorContains(t, refused, "memory_limit is 2097152")
	require.Less(t, n.memory.used.Load(), int64(3<<20))
	require.Equal(t, sorted(want), sorted(inMemory(t, n.Ingester, "t")))
	hang.Store(false)
	require.Eventually(t, func() bool { return pushOne(5000) == nil }, waitLong, waitShort)
	require.NoError(t, n.FlushWait(context.Background()))
	require.Positive(t, flushedBecause(t, n, "memory"))
	require.Equal(t, sorted(want), sorted(store.all(t)))
	n.end()
}

// TestMemoryIsShared has one tenant fill the memory while the store hangs: its pushes are rejected, those of others are not.
func TestMemoryIsShared(t *testing.T) {
	store := newMemStore()
	store.putObject = func(ctx context.Context, _ model.ChunkRef) error {
		<-ctx.Done()
		return ctx.Err()
	}
	cfg := testConfig(t.TempDir())
	cfg.MemoryLimit, cfg.ShutdownTimeout = 4<<20, time.Millisecond
	n := start(t, cfg, store, nil)
	flood := func(k int) error {
		return n.Push(t.Context(), "flood", []writeapi.Stream{app(fmt.Sprint("a", k), at(int64(k), "x"))})
	}
	refused := 0
	for k := range 10_000 {
		if flood(k) != nil {
			refused++
		}
		if k%100 == 0 {
			require.NoError(t, n.Push(t.Context(), fmt.Sprint("other", k%300), []writeapi.Stream{app("b", at(int64(k), "y"))}))
		}
	}
	require.Positive(t, refused)
	require.ErrorIs(t, flood(0), ErrMemory)
	require.Eventually(t, func() bool { // chunks may still be closed to relieve memory
		sum := int64(0)
		for _, s := range n.streams.tenants {
			sum += s.memory.Load()
		}
		return sum == n.memory.used.Load()
	}, waitLong, waitShort)
	n.end()
}

// rand16k returns 8 KiB of bytes that do not compress.
func rand16k(seed int) []byte { return randBytes(seed, 8<<10) }

// randBytes returns n bytes that do not compress.
func randBytes(seed, n int) []byte {
	b := make([]byte, n)
	x := uint64(seed)*0x9e3779b97f4a7c15 + 1
	for i := range b {
		x ^= x << 13
		x ^= x >> 7
		x ^= x << 17
		b[i] = byte(x)
	}
	return b
}

// TestPushesQueriesAndFlushesTogether runs them concurrently, for the race detector, and checks that no entry is lost.
func TestPushesQueriesAndFlushesTogether(t *testing.T) {
	cfg := smallLog(t.TempDir())
	cfg.FlushCheck, cfg.HeadLimit = 5*time.Millisecond, 64<<10
	cfg.ChunkIdle = 10 * time.Millisecond
	store := newMemStore()
	n := start(t, cfg, store, nil)
	var mu sync.Mutex
	var want []entry
	var wg, readers sync.WaitGroup
	ctx, cancel := context.WithCancel(context.Background())
	for g := range 4 {
		wg.Go(func() {
			for k := range 150 {
				s := app(fmt.Sprint("a", (g+k)%20), at(int64(k), fmt.Sprintf("g%d k%d %s", g, k, strings.Repeat("z", k))), at(int64(k), fmt.Sprint("g", g), "k", fmt.Sprint(k)))
				n.push("t", s)
				mu.Lock()
				want = append(want, expect("t", s)...)
				mu.Unlock()
				time.Sleep(100 * time.Microsecond)
			}
		})
	}
	for range 2 {
		readers.Go(func() {
			for ctx.Err() == nil {
				inMemory(t, n.Ingester, "t")
				_, err := n.LabelValues(tenant.Inject(ctx, "t"), "app", logql.Selection{Interval: model.Interval{End: 1000}})
				if ctx.Err() == nil {
					require.NoError(t, err)
				}
			}
		})
	}
	readers.Go(func() {
		for ctx.Err() == nil {
			n.Flush()
			time.Sleep(20 * time.Millisecond)
		}
	})
	wg.Wait()
	cancel()
	readers.Wait()
	require.NoError(t, n.FlushWait(context.Background()))
	requireAll(t, store.all(t), want)
	require.Equal(t, len(want), len(distinct(store.all(t))))
	n.end()
	require.Zero(t, n.logs.size())
	require.InDelta(t, 0, n.memory.heads.Load(), 0)
}

// TestRowsTogether stores many chunks slowly, and checks that their index rows are still written in few calls.
func TestRowsTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := newMemStore()
		store.putObject = func(context.Context, model.ChunkRef) error {
			time.Sleep(time.Millisecond)
			return nil
		}
		n := build(t, testConfig(t.TempDir()), store, nil)
		n.run()
		synctest.Wait()
		var streams []writeapi.Stream
		for k := range 1600 {
			streams = append(streams, app(fmt.Sprint("app", k), at(1, "x")))
		}
		n.push("t", streams...)
		require.NoError(t, n.FlushWait(t.Context()))
		require.Equal(t, 1600, store.count())
		require.LessOrEqual(t, store.indexCalls, 5) // with one for each pause of 20 ms it would be 20
		n.end()
	})
}
