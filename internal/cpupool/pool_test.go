package cpupool

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// load runs queries of several workers, whose pieces of work take 10 ms, until stop is called.
func load(t *testing.T, p *Pool, queries, workers int) (working *atomic.Int64, stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	working = &atomic.Int64{}
	for range queries {
		query := p.Enter(ctx)
		for range workers {
			wg.Go(func() {
				slot := NewSlot(query)
				defer slot.Release()
				for slot.Acquire() == nil {
					working.Add(1)
					time.Sleep(10 * time.Millisecond)
					working.Add(-1)
				}
			})
		}
	}
	return working, func() { cancel(); wg.Wait() }
}

func TestPushesKeepProcessorsFree(t *testing.T) {
	for processors, left := range map[int]int64{1: 1, 2: 1, 4: 3, 16: 14} {
		synctest.Test(t, func(t *testing.T) {
			p := New(processors)
			working, stop := load(t, p, 4, processors)
			after := func(d time.Duration) int64 {
				time.Sleep(d)
				synctest.Wait()
				return working.Load()
			}
			require.EqualValues(t, processors, after(time.Second))
			p.Reserve()
			require.Equal(t, left, after(15*time.Millisecond))
			require.EqualValues(t, processors, after(reserveFor))
			stop()
			require.Zero(t, p.held.Load())
			require.Empty(t, p.waiting)
		})
	}
}

func TestSmallQueryPassesLargeOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New(1)
		_, stop := load(t, p, 4, 8)
		defer stop()
		time.Sleep(time.Second)
		slot, began := NewSlot(p.Enter(t.Context())), time.Now()
		defer slot.Release()
		for range 5 {
			require.NoError(t, slot.Acquire())
		}
		require.LessOrEqual(t, time.Since(began), 5*2*10*time.Millisecond, "each turn waits for two pieces at most")
	})
}
