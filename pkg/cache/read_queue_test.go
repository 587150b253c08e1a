package cache

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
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
	for _, size := range []int{100 << 10, 1 << 20} {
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

// pausingServer ends its first read long after the deadline, as a read does whose process was not running.
type pausingServer struct {
	server
	reads atomic.Int64
}

func (s *pausingServer) get(_ context.Context, names []string) ([][]byte, string, error) {
	if s.reads.Add(1) == 1 {
		time.Sleep(10 * ReadBudget)
		return make([][]byte, 1), names[0], errLate
	}
	return [][]byte{[]byte("value")}, "", nil
}

func TestPauseOfTheProcessIsNoFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		guard := newBreakerRegistry(nil)
		defer guard.close()
		b := newBreaker(guard, "", func(context.Context, string) error { return nil })
		queues := newReadQueues(0, 0, newMetrics("chunks", "redis", nil))
		read := queues.add(t.Context(), &serverKeys{server: &pausingServer{}, breaker: b, names: []string{"key"}})[0]
		<-read.done
		require.Equal(t, "value", string(read.value))
		require.False(t, b.isDown())
	})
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
