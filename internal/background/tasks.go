package background

import (
	"context"
	"sync"
)

// Tasks runs background tasks that no caller waits for. End cancels them and waits until they have returned.
type Tasks struct {
	ctx     context.Context
	cancel  context.CancelFunc
	mu      sync.Mutex // held while a task starts, so that none starts after End
	running sync.WaitGroup
}

// NewTasks returns an owner without tasks.
func NewTasks() *Tasks {
	t := &Tasks{}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	return t
}

// Go runs a task in the background; its context ends with End. After End it does nothing.
func (t *Tasks) Go(task func(context.Context)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ctx.Err() == nil {
		t.running.Go(func() { task(t.ctx) })
	}
}

// Context returns the context of the tasks.
func (t *Tasks) Context() context.Context { return t.ctx }

// End cancels the tasks that run and returns when they have returned. No task starts after that.
func (t *Tasks) End() {
	t.mu.Lock()
	t.cancel()
	t.mu.Unlock()
	t.running.Wait()
}
