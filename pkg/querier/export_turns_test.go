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
		var order []int
		f.source.do = func(page context.Context, _ logql.Selection) error {
			panel := pool.Enter(t.Context())
			order = orderOfTurns(panel, page, page, panel)
			orderOfTurns(page, page, page, page, page) // The page computes for longer than the panel has.
			return nil
		}
		_, err := exportedRows(ofTenant(t), f.q, f.all)
		require.NoError(t, err)
		require.Contains(t, order[:2], 2, "the panel passes a worker of the last page")
	})
}
