package cpupool

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// waitForSlot returns how long a new query waits for a slot.
func waitForSlot(t *testing.T, p *Pool) time.Duration {
	t.Helper()
	slot, began := NewSlot(p.Enter(t.Context())), time.Now()
	defer slot.Release()
	require.NoError(t, slot.Acquire())
	return time.Since(began)
}

func TestWorkTakesTurnsAndEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New(1)
		ctx, cancel := context.WithCancel(p.Enter(t.Context()))
		slot, ended := NewSlot(ctx), make(chan time.Time)
		go func() {
			for slot.Work(checkEvery / 2) {
				time.Sleep(time.Millisecond / 2)
			}
			slot.Release()
			ended <- time.Now()
		}()
		time.Sleep(time.Second)
		require.EqualValues(t, 1, p.held.Load(), "work that outlasts a turn takes a slot")
		require.LessOrEqual(t, waitForSlot(t, p), turn+time.Millisecond)

		cancel()
		require.WithinDuration(t, time.Now(), <-ended, time.Millisecond)
		require.ErrorIs(t, slot.Err(), context.Canceled)
		require.False(t, slot.Work(0))
		require.Zero(t, p.held.Load())
	})
}

func TestOverdueSlotIsTakenBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New(1)
		silent := NewSlot(p.Enter(t.Context()))
		require.NoError(t, silent.Acquire())
		time.Sleep(time.Minute)
		require.Equal(t, overdueAfter, waitForSlot(t, p))
		require.Zero(t, waitForSlot(t, p))

		other := NewSlot(p.Enter(t.Context()))
		require.NoError(t, other.Acquire())
		time.AfterFunc(turn, other.Release)
		began := time.Now()
		require.NoError(t, silent.Acquire())
		require.Equal(t, turn, time.Since(began), "the former holder queues like any other goroutine")
		silent.Release()
		require.Zero(t, p.held.Load())
	})
}
