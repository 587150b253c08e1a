package engine

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// TestWorkerPool gives jobs one after the other, which one goroutine does, and then some at a time.
func TestWorkerPool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var goroutines sync.WaitGroup
		started, done := 0, atomic.Int32{}
		c := newWorkerPool(func(work func() error) {
			started++
			goroutines.Go(func() { _ = work() })
		})
		job := func() error { done.Add(1); return nil }
		for range 10 {
			c.run(job)
			synctest.Wait()
		}
		require.Equal(t, 1, started)
		wait := make(chan struct{})
		for range 5 {
			c.run(func() error { <-wait; return job() })
		}
		require.LessOrEqual(t, started, 5)
		close(wait)
		c.close()
		goroutines.Wait()
		require.EqualValues(t, 15, done.Load())
	})
}

// TestWorkerPoolFails has a job fail: the group of the goroutines hears of it, and others go on.
func TestWorkerPoolFails(t *testing.T) {
	var g errgroup.Group
	c := newWorkerPool(g.Go)
	failed := errors.New("no")
	done := atomic.Int32{}
	for i := range 20 {
		c.run(func() error {
			done.Add(1)
			if i == 3 {
				return failed
			}
			return nil
		})
	}
	c.close()
	require.Equal(t, failed, g.Wait())
	require.EqualValues(t, 20, done.Load())
}
