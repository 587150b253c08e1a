package background

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// TestTasksEnd has an owner cancel running tasks and wait for them; later tasks do not run.
func TestTasksEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tasks := NewTasks()
		var ended, late atomic.Int32
		for range 3 {
			tasks.Go(func(ctx context.Context) {
				<-ctx.Done()
				time.Sleep(time.Second) // it takes some time to stop
				ended.Add(1)
			})
		}
		tasks.End()
		require.EqualValues(t, 3, ended.Load(), "End waits")
		tasks.Go(func(context.Context) { late.Add(1) })
		tasks.End()
		require.Zero(t, late.Load())
	})
}
