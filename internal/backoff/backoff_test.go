package backoff

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPausesDoubleUpToTheLongest(t *testing.T) {
	const shortest, longest = 100 * time.Millisecond, 3 * time.Second
	for retry, want := range []time.Duration{100, 200, 400, 800, 1600, 3000, 3000} {
		require.Equal(t, want*time.Millisecond, Exponential(shortest, longest, retry))
	}
	for _, retry := range []int{40, 61, 62, 63, 64, 1 << 40} {
		require.Equal(t, longest, Exponential(shortest, longest, retry), "retry %d", retry)
	}
	require.Equal(t, time.Second, Exponential(time.Minute, time.Second, 0), "the longest pause is never exceeded")
}

func TestJitterTakesUpToHalf(t *testing.T) {
	seen := map[time.Duration]bool{}
	for range 200 {
		b := Backoff{Min: time.Second, Max: 4 * time.Second}
		for _, full := range []time.Duration{time.Second, 2 * time.Second, 4 * time.Second, 4 * time.Second} {
			pause := b.Next()
			require.LessOrEqual(t, pause, full)
			require.GreaterOrEqual(t, pause, full/2)
			seen[pause] = true
		}
		b.Reset()
		require.LessOrEqual(t, b.Next(), time.Second)
	}
	require.Greater(t, len(seen), 700, "pauses differ")
}

func TestWaitEndsWithTheContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		b := Backoff{Min: time.Minute, Max: time.Hour}
		require.NoError(t, b.Wait(t.Context()))
		require.GreaterOrEqual(t, time.Since(begin), 30*time.Second)

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		begin = time.Now()
		require.ErrorIs(t, b.Wait(ctx), context.DeadlineExceeded)
		require.Equal(t, time.Second, time.Since(begin))
		require.ErrorIs(t, Sleep(ctx, 0), context.DeadlineExceeded)
		require.NoError(t, Sleep(t.Context(), -time.Second))
	})
}
