package schedule

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func memberNames(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint("member-", i))
	}
	return names
}

func TestPlacementIsEvenAndStable(t *testing.T) {
	var last Placer
	before, after := last.of(memberNames(10)), last.of(memberNames(11))
	moved, load := 0, map[string]int{}
	for slot, choices := range after.choices {
		require.ElementsMatch(t, memberNames(11), choices)
		load[choices[0]]++
		if choices[0] != before.choices[slot][0] {
			moved++
		}
	}
	require.Len(t, load, 11)
	for member, slots := range load {
		require.Contains(t, []int{2, 3}, slots, member)
	}
	require.Less(t, moved, len(after.choices)/2)
}

func TestPartsWaitForTheirHome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newWorkers("self", newPlacement(memberNames(2)))
		take := func() (string, time.Duration) {
			began := time.Now()
			member, err := s.Take(t.Context(), 0, 0)
			require.NoError(t, err)
			return member, time.Since(began)
		}
		home, _ := take()
		time.AfterFunc(stealAfter/2, func() { s.Give(home) })
		member, waited := take()
		require.Equal(t, home, member, "although the other member is idle")
		require.Equal(t, stealAfter/2, waited)

		thief, waited := take()
		require.NotEqual(t, home, thief)
		require.Equal(t, stealAfter, waited)

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := s.Take(ctx, 0, 0)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Empty(t, s.waiting)

		s.Give(thief)
		s.Drop(home)
		member, waited = take()
		require.Equal(t, thief, member)
		require.Zero(t, waited)
		s.Drop(thief)
		member, _ = take()
		require.Equal(t, "self", member)
	})
}

func TestEarlierPartsGoFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newWorkers("self", newPlacement(memberNames(1)))
		member, err := s.Take(t.Context(), 0, 0)
		require.NoError(t, err)
		var order []int64
		for _, start := range []int64{3, 1, 2, 1} {
			go func() {
				if member, err := s.Take(t.Context(), 0, start); err == nil {
					order = append(order, start)
					s.Give(member)
				}
			}()
			synctest.Wait()
		}
		s.Give(member)
		synctest.Wait()
		require.Equal(t, []int64{1, 1, 2, 3}, order)
	})
}
