package cpupool

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// longLoad runs queries that compute until the test ends.
type longLoad struct {
	ctx    context.Context
	pool   *Pool
	owners []*Owner
	wg     sync.WaitGroup
}

func withLongLoad(t *testing.T, processors, maxLong int, test func(*testing.T, *longLoad)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		l := &longLoad{ctx: ctx, pool: New(processors)}
		l.pool.LimitLong(maxLong)
		defer l.wg.Wait()
		defer cancel()
		test(t, l)
	})
}

// start starts a query that computes for a while, and then waits for something else.
func (l *longLoad) start(owner *Owner, computes time.Duration) {
	l.owners = append(l.owners, owner)
	slot := NewSlot(l.pool.Enter(WithOwner(l.ctx, owner)))
	l.wg.Go(func() {
		for owner.Used() < computes && slot.Acquire() == nil {
			time.Sleep(turn)
		}
		slot.Release()
		<-l.ctx.Done()
	})
}

// computing lets all queries become long, and then returns the numbers of those that still get slots.
func (l *longLoad) computing() (numbers []int) {
	time.Sleep(2 * time.Second)
	var before []time.Duration
	for _, owner := range l.owners {
		before = append(before, owner.Used())
	}
	time.Sleep(time.Second)
	for i, owner := range l.owners {
		if owner.Used() > before[i] {
			numbers = append(numbers, i)
		}
	}
	return numbers
}

func TestLongQueriesPause(t *testing.T) {
	withLongLoad(t, 8, 2, func(t *testing.T, l *longLoad) {
		l.start(&Owner{Tenant: "a"}, 4*time.Second)
		for range 4 {
			l.start(&Owner{Tenant: "a"}, time.Hour)
		}
		require.Equal(t, []int{0, 1}, l.computing())
		require.Equal(t, []int{1, 2}, l.computing(), "a query that waits for the bucket lets the next one compute")

		l.start(&Owner{Tenant: "a", Urgent: true}, time.Hour)
		require.Equal(t, []int{1, 2, 5}, l.computing())
		for _, tenant := range []string{"b", "c", "d", "e"} {
			l.start(&Owner{Tenant: tenant}, time.Hour)
		}
		require.Equal(t, []int{1, 5, 6, 7, 8}, l.computing(), "one query of each tenant, up to twice the limit")
	})
}

func TestShortQueryPassesLongOnesOfItsTenant(t *testing.T) {
	withLongLoad(t, 1, 4, func(t *testing.T, l *longLoad) {
		for range 10 {
			l.start(&Owner{Tenant: "a"}, time.Hour)
		}
		require.Len(t, l.computing(), 4)
		short := &Owner{Tenant: "a"}
		l.start(short, longAfter/2)
		time.Sleep(2 * longAfter)
		require.GreaterOrEqual(t, short.Used(), longAfter/2)
	})
}

func TestBackgroundWorkYieldsToQueries(t *testing.T) {
	withLongLoad(t, 2, 2, func(t *testing.T, l *longLoad) {
		l.start(&Owner{Background: true}, time.Hour)
		l.start(&Owner{Tenant: "a"}, time.Hour)
		require.Equal(t, []int{0, 1}, l.computing(), "a processor is free")
		l.start(&Owner{Tenant: "a"}, 4*time.Second)
		require.Equal(t, []int{1, 2}, l.computing())
		require.Equal(t, []int{0, 1}, l.computing(), "the second query has ended")
	})
}

// TestUnpausedSlotsFinishTheirQuery has a query that computes its result, reads, and computes again, while an older
// query has the only place for long ones.
func TestUnpausedSlotsFinishTheirQuery(t *testing.T) {
	withLongLoad(t, 2, 1, func(t *testing.T, l *longLoad) {
		l.start(&Owner{}, time.Hour)
		ctx, cancel := context.WithTimeout(l.pool.Enter(WithOwner(l.ctx, &Owner{})), time.Minute)
		defer cancel()
		for _, slot := range []*Slot{NewUnpausedSlot(ctx), NewSlot(ctx), NewUnpausedSlot(ctx)} {
			for range longAfter / turn {
				require.NoError(t, slot.Acquire())
				time.Sleep(turn)
			}
			slot.Release()
		}
		require.ErrorIs(t, NewSlot(ctx).Acquire(), context.DeadlineExceeded, "further reading pauses")
	})
}
