package querier_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/cpupool"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/querier"
)

// orderOfTurns lets queries queue, in their order, behind a turn of the first one. It returns the order of their turns.
func orderOfTurns(first context.Context, queries ...context.Context) (order []int) {
	var wg sync.WaitGroup
	holder := cpupool.NewSlot(first)
	_ = holder.Acquire()
	for i, ctx := range queries {
		wg.Go(func() {
			slot := cpupool.NewSlot(ctx)
			defer slot.Release()
			if slot.Acquire() == nil {
				order = append(order, i)
			}
		})
		time.Sleep(5 * time.Millisecond)
	}
	holder.Release()
	wg.Wait()
	return order
}

func TestLaterPageOfExportQueuesAsLongQuery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, pool := newPodsToExport(t, time.Second/4, 0), cpupool.New(1)
		f.use(t, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) {
			d.Memory, d.Pool = f.memory, pool
		}, &f.source)
		requirePanelPassesLastPage(t, f, pool)
	})
}

func TestLaterPageOfExportQueuesAsLongQueryOnPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, pool := newPodsToExport(t, time.Second/4, 0), cpupool.New(1)
		peers := newCrewThat(t, 1, &f.source, func(d *querier.Deps) { d.Pool = pool })
		f.use(t, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) {
			d.Memory, d.Peers = f.memory, peers.peers(f.src)
			d.Peers.Excused = func() bool { return true }
			giveOwnMemory(&d.Peers)
		}, f.src)
		f.all.Text = `{app=~".+"} != "x"`
		require.NoError(t, f.all.Parse())
		requirePanelPassesLastPage(t, f, pool)
	})
}

func requirePanelPassesLastPage(t *testing.T, f *podsToExport, pool *cpupool.Pool) {
	t.Helper()
	var order []int
	one := make(chan struct{}, 1) // The shards of a page select at the same time.
	f.source.do = func(page context.Context, _ logql.Selection) error {
		one <- struct{}{}
		defer func() { <-one }()
		panel := pool.Enter(t.Context())
		order = orderOfTurns(panel, page, page, panel)
		orderOfTurns(page, page, page, page, page) // The page computes for longer than the panel has.
		return nil
	}
	_, err := exportedRows(ofTenant(t), f.q, f.all)
	require.NoError(t, err)
	require.Contains(t, order[:2], 2, "the panel passes a worker of the last page")
}
