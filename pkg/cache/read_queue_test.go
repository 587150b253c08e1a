package cache

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

// readWave reads a key from 150 goroutines at once, as a query reads its chunks, and returns the number of hits.
func readWave(ctx context.Context, c Cache) int64 {
	var hits atomic.Int64
	var wg sync.WaitGroup
	for range 150 {
		wg.Go(func() {
			if c.Get(ctx, "key")[0] != nil {
				hits.Add(1)
			}
		})
	}
	wg.Wait()
	return hits.Load()
}

// gigabit is the time for 64 KB on a link of one gigabit.
const gigabit = time.Second / 120 / 16

func TestWaveIsReadInBatches(t *testing.T) {
	var log lockedLog
	f := &fakeRedis{late: 20 * time.Millisecond, value: seal("key", make([]byte, 1000))}
	runFake(t, f, &log, func(t *testing.T, r *Redis) {
		began := time.Now()
		for range 4 {
			require.EqualValues(t, 150, readWave(t.Context(), r))
		}
		require.LessOrEqual(t, time.Since(began), 4*3*f.late, "a wave takes three round trips at most")
		require.Empty(t, log.String())
	})
}

// TestWaveOfLargeValues reads large values after small ones, so that the first batches are far too large.
func TestWaveOfLargeValues(t *testing.T) {
	for _, size := range testshort.Cases([]int{100 << 10, 1 << 20}) {
		var log lockedLog
		f := &fakeRedis{late: 10 * time.Millisecond, value: seal("key", []byte("x")), lc: gigabit}
		runFake(t, f, &log, func(t *testing.T, r *Redis) {
			for range 3 {
				require.EqualValues(t, 150, readWave(t.Context(), r))
			}
			f.change(f.late, seal("key", make([]byte, size)))
			require.EqualValues(t, 150, readWave(t.Context(), r))
			require.Empty(t, log.String())
		})
	}
}

// TestOversizedBatchIsContinued reads one batch that cannot arrive in time. The values that did arrive show that the
// server delivers, so the other keys are read in smaller batches.
func TestOversizedBatchIsContinued(t *testing.T) {
	var log lockedLog
	f := &fakeRedis{value: seal("key", []byte("x")), lc: gigabit}
	runFake(t, f, &log, func(t *testing.T, r *Redis) {
		keys := slices.Repeat([]string{"key"}, maxBatchKeys)
		for range 20 {
			r.Get(t.Context(), keys...)
		}
		f.change(0, seal("key", make([]byte, 1<<20)))
		for _, value := range r.Get(t.Context(), keys...) {
			require.Equal(t, 1<<20, len(value))
		}
		require.Empty(t, log.String())
	})
}

func TestOnePauseOpensNoBreaker(t *testing.T) {
	var log lockedLog
	f := &fakeRedis{value: seal("key", []byte("x"))}
	runFake(t, f, &log, func(t *testing.T, r *Redis) {
		for range 10 {
			f.change(0, f.value)
			require.EqualValues(t, 150, readWave(t.Context(), r))
			f.change(ReadBudget-10*time.Millisecond, f.value)
			var wg sync.WaitGroup
			for range maxReaders {
				wg.Go(func() { r.Get(t.Context(), "key") })
				time.Sleep(time.Millisecond)
			}
			wg.Wait()
		}
		require.Empty(t, log.String())
	})
}

func TestHangingServerCostsWavesOnce(t *testing.T) {
	var log lockedLog
	f := &fakeRedis{value: seal("key", []byte("x"))}
	runFake(t, f, &log, func(t *testing.T, r *Redis) {
		require.EqualValues(t, 150, readWave(t.Context(), r))
		f.change(time.Hour, f.value)
		began := time.Now()
		for range 10 {
			require.Zero(t, readWave(t.Context(), r))
		}
		require.LessOrEqual(t, time.Since(began), ReadBudget+transferTime(maxBatchBytes))
		require.Contains(t, log.String(), "cache unavailable")
	})
}

// pausingServer lets its first read time out after a pause.
type pausingServer struct {
	server
	pause time.Duration
	reads atomic.Int64
}

func (s *pausingServer) get(_ context.Context, names []string) ([][]byte, string, error) {
	if s.reads.Add(1) == 1 {
		time.Sleep(s.pause)
		return make([][]byte, 1), names[0], errLate
	}
	return [][]byte{[]byte("value")}, "", nil
}

// TestInconclusiveTimeoutIsRetried has a short time-out of the client, and a process that was not running.
func TestInconclusiveTimeoutIsRetried(t *testing.T) {
	for _, pause := range []time.Duration{100 * time.Millisecond, 10 * ReadBudget} {
		synctest.Test(t, func(t *testing.T) {
			guard := newBreakerRegistry(nil)
			defer guard.tasks.End()
			b := newBreaker(guard, "", func(context.Context, string) error { return nil })
			keys := &serverKeys{server: &pausingServer{pause: pause}, breaker: b, names: []string{"key"}}
			read := newReadQueues(0, 0, newMetrics("chunks", "redis", nil)).add(t.Context(), keys)[0]
			<-read.done
			require.Equal(t, "value", string(read.value))
			require.False(t, b.isDown())
		})
	}
}

type lateWriter struct{ server }

func (lateWriter) set(context.Context, []string, [][]byte, time.Duration) (bool, error) {
	return false, errLate
}

func TestLateWriteLetsTheProbeDecide(t *testing.T) {
	for _, probeErr := range []error{nil, errLate} {
		synctest.Test(t, func(t *testing.T) {
			guard := newBreakerRegistry(nil)
			defer guard.tasks.End()
			b := newBreaker(guard, "", func(context.Context, string) error { return probeErr })
			r := &remote{
				metrics: newMetrics("chunks", "redis", nil),
				locate:  func(context.Context, string) (server, *breaker, string) { return lateWriter{}, b, "key" },
			}
			r.write(t.Context(), []pair{{key: "key", value: []byte("value")}})
			synctest.Wait()
			require.Equal(t, probeErr != nil, b.isDown())
		})
	}
}

func TestCallerLeavesTheReadQueue(t *testing.T) {
	var log lockedLog
	f := &fakeRedis{late: 40 * time.Millisecond, value: seal("key", []byte("x"))}
	runFake(t, f, &log, func(t *testing.T, r *Redis) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		began := time.Now()
		require.Zero(t, readWave(ctx, r))
		require.Equal(t, time.Millisecond, time.Since(began))
		require.EqualValues(t, 150, readWave(t.Context(), r))
		require.Less(t, f.gets.Load(), int64(250), "the keys of callers that have left are not read")
		require.Empty(t, log.String())
	})
}
