package blockplan_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/logql/blockplan"
)

// TestWindowFavoursEarlierTickets lets 60 fetches learn their sizes in reverse order, and consumes them in order. If
// the later ones took the room, the earlier ones would be fetched one by one.
func TestWindowFavoursEarlierTickets(t *testing.T) {
	const tickets, least, roundTrip = 60, 4, time.Second
	for name, c := range map[string]struct {
		memory int64
		trips  int
	}{
		"room for eight":   {memory: 1 << 30, trips: tickets / 8},
		"no room to spare": {memory: 1 << 20, trips: tickets / least},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				memory, begin := membudget.New(1<<30, c.memory).Open(), time.Now()
				w := blockplan.NewWindow(t.Context(), memory, least, 150)
				defer w.Close()

				all, done := make([]blockplan.Ticket, tickets), make([]sync.WaitGroup, tickets)
				errs := make([]error, tickets)
				for i := range all {
					require.NoError(t, w.EnterUnsized(&all[i], 1))
					done[i].Go(func() {
						time.Sleep(time.Duration(100-i) * time.Millisecond)
						errs[i] = w.Grow(&all[i], blockplan.MaxAhead/8-tickets)
						time.Sleep(roundTrip)
						w.Fetched(&all[i])
					})
				}
				for i := range all {
					w.Hurry(&all[i])
					done[i].Wait()
					require.NoError(t, errs[i])
					w.Leave(&all[i])
				}
				require.LessOrEqual(t, int(time.Since(begin)/roundTrip), c.trips+1)
				require.Zero(t, memory.Held())
			})
		})
	}
}

func TestWindowEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		memory := membudget.New(1<<30, 1<<30).Open()
		w := blockplan.NewWindow(ctx, memory, 1, 2)
		require.NoError(t, w.Enter(&blockplan.Ticket{}, 1000, true))
		require.NoError(t, w.Enter(&blockplan.Ticket{}, 1000, true))
		require.EqualValues(t, 1000, memory.Held())

		require.ErrorIs(t, w.Enter(&blockplan.Ticket{}, 1000, true), context.DeadlineExceeded)
		w.Close()
		require.Zero(t, memory.Held())
	})
}
