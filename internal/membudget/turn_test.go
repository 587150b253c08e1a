package membudget

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

const mib = 1 << 20

func ignoreWait(int) {}

// grow takes so many MiB in steps, as a query does.
func grow(ctx context.Context, size int) error {
	for range size {
		if err := Of(ctx).Take(mib); err != nil {
			return err
		}
		time.Sleep(time.Millisecond)
	}
	return nil
}

func TestAllAreAnsweredInTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(128*mib, 64*mib)
		var requests sync.WaitGroup
		var repeated atomic.Int64
		for i := range 40 {
			requests.Go(func() {
				ctx, a, leave := b.Enter(t.Context())
				defer leave()
				attempts, size := 0, 25+i
				err := InTurn(ctx, ignoreWait, func(ctx context.Context) error {
					attempts++
					return grow(ctx, size)
				})
				if err != nil || attempts > 3 || a.Held() != int64(size)*mib || b.Used() > 128*mib {
					t.Errorf("%d MiB: %d attempts, %d bytes held, error %v", size, attempts, a.Held(), err)
				}
				repeated.Add(int64(attempts - 1))
			})
		}
		requests.Wait()
		require.Positive(t, repeated.Load())
		require.Zero(t, b.Used())
		require.Zero(t, b.Waiting())
	})
}

func TestTurns(t *testing.T) {
	// crowded returns a budget in which another request leaves no room for a large one.
	crowded := func(t *testing.T) (*Budget, *Account) {
		b := New(64*mib, 48*mib)
		other := b.Open()
		require.NoError(t, other.Take(44*mib))
		return b, other
	}
	start := func(ctx context.Context, b *Budget, fn func(context.Context) error) chan error {
		done := make(chan error, 1)
		go func() {
			ctx, _, leave := b.Enter(ctx)
			defer leave()
			done <- InTurn(ctx, ignoreWait, fn)
		}()
		return done
	}
	taking := func(n int64) func(context.Context) error {
		return func(ctx context.Context) error { return Of(ctx).Take(n * mib) }
	}
	for name, test := range map[string]func(t *testing.T){
		"too large fails at once": func(t *testing.T) {
			b, _ := crowded(t)
			require.ErrorIs(t, <-start(t.Context(), b, taking(49)), ErrTooLarge)
		},
		"the wait ends with the context": func(t *testing.T) {
			b, _ := crowded(t)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			first, second := start(ctx, b, taking(20)), start(ctx, b, taking(20))
			require.ErrorIs(t, <-first, ErrWaited)
			require.ErrorIs(t, <-second, ErrWaited)
			require.Zero(t, b.Waiting())
		},
		"only small requests pass the line": func(t *testing.T) {
			b, other := crowded(t)
			other.Give(10 * mib)
			large := start(t.Context(), b, taking(20))
			synctest.Wait()
			require.NoError(t, <-start(t.Context(), b, taking(1)))
			later := start(t.Context(), b, taking(8))
			synctest.Wait()
			require.EqualValues(t, 2, b.Waiting())
			require.False(t, b.Open().TakeSpare(mib))
			other.Close()
			require.NoError(t, <-large)
			require.NoError(t, <-later)
		},
		"an ignored lease repeats the attempt": func(t *testing.T) {
			b, other := crowded(t)
			var errs []error
			done := start(t.Context(), b, func(ctx context.Context) error {
				errs = append(errs, Lease(ctx, 20*mib))
				return nil
			})
			synctest.Wait()
			other.Close()
			require.NoError(t, <-done)
			require.Len(t, errs, 2)
			require.NoError(t, errs[1])
		},
		"waiting requests that hold results do not deadlock": func(t *testing.T) {
			b := New(64*mib, 48*mib)
			done := make(chan error, 2)
			for _, a := range []*Account{b.Open(), b.Open()} {
				require.NoError(t, a.Take(22*mib))
				go func() {
					defer a.Close()
					time.Sleep(time.Second)
					done <- InTurn(With(t.Context(), a), ignoreWait, taking(10))
				}()
			}
			require.ErrorIs(t, <-done, ErrFull)
			require.NoError(t, <-done)
		},
	} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
	}
}

func TestLeasesEndWithTheirScope(t *testing.T) {
	ctx, a, leave := New(64*mib, 32*mib).Enter(t.Context())
	defer leave()
	require.NoError(t, Lease(ctx, mib))
	require.Zero(t, a.Held(), "outside of a scope")

	scoped, end := Scope(ctx)
	require.NoError(t, Lease(scoped, 20*mib))
	require.ErrorIs(t, Lease(scoped, 20*mib), ErrTooLarge)
	require.EqualValues(t, 20*mib, a.Held())
	end()
	require.NoError(t, Lease(scoped, mib))
	require.Zero(t, a.Held(), "a goroutine that outlives its scope")
}

func TestSpareMemoryLeavesHalf(t *testing.T) {
	b := New(64*mib, 32*mib)
	first, second := b.Open(), b.Open()
	require.True(t, first.TakeSpare(16*mib))
	require.False(t, first.TakeSpare(mib), "half of a request's limit")
	require.NoError(t, first.Take(8*mib))
	require.False(t, second.TakeSpare(10*mib), "half of the budget")
	require.True(t, second.TakeSpare(4*mib))
}

func TestScaled(t *testing.T) {
	require.EqualValues(t, 32*mib, ScaledTo(512*mib, 256*mib))
	require.EqualValues(t, 256*mib, ScaledTo(64<<30, 256*mib))
}

// A request is still in the line for a moment after it has got its reservation. The next one must wait for that memory.
func TestReservationIsNotHeldForAWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(128<<20, 64<<20)
		first, next := b.Open(), b.Open()
		b.join(first)
		require.True(t, first.tryReserve(64<<20))
		time.AfterFunc(time.Second, func() {
			b.leave(first)
			first.unreserve(64 << 20)
		})
		require.NoError(t, next.reserve(t.Context(), 64<<20))
	})
}

func TestLastingBytesWaitTheirTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(128*mib, 64*mib)
		var requests sync.WaitGroup
		for i := range 40 {
			requests.Go(func() {
				ctx, _, leave := b.Enter(t.Context())
				done, err := TakeLasting(ctx, int64(i%4)*10*mib, ignoreWait)
				if err == nil {
					defer done()
					err = InTurn(ctx, ignoreWait, func(ctx context.Context) error { return grow(ctx, 33) })
				}
				leave()
				if err != nil {
					t.Errorf("request %d: %v", i, err)
				}
			})
		}
		requests.Wait()
		require.Zero(t, b.Used())

		ctx, _, leave := b.Enter(t.Context())
		defer leave()
		_, err := TakeLasting(ctx, 65*mib, ignoreWait)
		require.ErrorIs(t, err, ErrTooLarge)
	})
}
