package cpupool

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const tinyBlock = 20 * time.Microsecond

// besideScan runs a test in a pool whose only slot is busy with a scan.
func besideScan(t *testing.T, test func(t *testing.T, p *Pool, scan *Owner)) {
	withLongLoad(t, 1, 4, func(t *testing.T, l *longLoad) {
		scan := &Owner{}
		l.start(scan, time.Hour)
		time.Sleep(time.Second)
		test(t, l.pool, scan)
	})
}

func computeBlock(ctx context.Context, t *testing.T) {
	slot := NewSlot(ctx)
	defer slot.Release()
	assert.NoError(t, slot.Acquire())
	assert.EqualValues(t, 1, slot.query.pool.held.Load())
	time.Sleep(tinyBlock)
}

func TestTinyBlocksShareTurns(t *testing.T) {
	const blocks = 1000
	for name, query := range map[string]func(context.Context, *testing.T){
		"one slot": func(ctx context.Context, t *testing.T) {
			slot := NewSlot(ctx)
			defer slot.Release()
			for range blocks {
				require.NoError(t, slot.Acquire())
				time.Sleep(tinyBlock)
			}
		},
		"pauses between blocks": func(ctx context.Context, t *testing.T) {
			for range blocks {
				computeBlock(ctx, t)
				time.Sleep(tinyBlock / 2)
			}
		},
		"two goroutines at a time": func(ctx context.Context, t *testing.T) {
			for range blocks / 2 {
				var wg sync.WaitGroup
				wg.Go(func() { computeBlock(ctx, t) })
				computeBlock(ctx, t)
				wg.Wait()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			besideScan(t, func(t *testing.T, p *Pool, scan *Owner) {
				before := scan.Used()
				query(p.Enter(t.Context()), t)
				require.LessOrEqual(t, scan.Used()-before, 3*blocks*tinyBlock)
				require.GreaterOrEqual(t, scan.Used()-before, blocks*tinyBlock/2, "the scan gets its share, too")
			})
		})
	}
}

func TestKeptSlotIsGivenUp(t *testing.T) {
	besideScan(t, func(t *testing.T, p *Pool, _ *Owner) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		ctx = p.Enter(ctx)
		computeBlock(ctx, t)
		require.Zero(t, p.queued.Load(), "nothing is kept after the first block")
		for _, giveUp := range []func(){func() { time.Sleep(keepFor) }, cancel} {
			computeBlock(ctx, t)
			require.EqualValues(t, 1, p.queued.Load())
			giveUp()
			synctest.Wait()
			require.Zero(t, p.queued.Load())
		}
	})
}

func TestNoSlotIsKeptFromNewOrEqualQueries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, began := New(1), time.Now()
		var wg sync.WaitGroup
		for range 2 {
			wg.Go(func() {
				ctx := p.Enter(t.Context())
				for range 10 {
					computeBlock(ctx, t)
					time.Sleep(tinyBlock / 2)
				}
			})
		}
		wg.Wait()
		require.Less(t, time.Since(began), 21*tinyBlock)
	})
}

func TestNewPartOfLongQueryDoesNotPause(t *testing.T) {
	withLongLoad(t, 1, 1, func(t *testing.T, l *longLoad) {
		l.start(&Owner{}, time.Hour)
		l.ctx = l.pool.Enter(l.ctx)
		for range 10 {
			page := &Owner{}
			l.start(page, longAfter/2)
			time.Sleep(2 * longAfter)
			require.GreaterOrEqual(t, page.Used(), longAfter/2)
		}
	})
}

// TestQueryBecomesLongByItsOwnTime computes for just less and just more than longAfter, alone and as a later part.
func TestQueryBecomesLongByItsOwnTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, ctx := New(1), WithOwner(t.Context(), &Owner{})
		for _, entered := range []context.Context{p.Enter(ctx), p.EnterPart(ctx, 1), p.EnterPart(ctx, 1)} {
			s := NewSlot(entered)
			for i, took := range []time.Duration{longAfter - turn, turn} {
				require.NoError(t, s.Acquire())
				time.Sleep(took)
				s.Release()
				require.Equal(t, i == 1, s.query.isLong())
			}
		}
	})
}
