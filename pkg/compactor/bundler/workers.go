package bundler

import "context"

const (
	// localTasks bounds the tasks that the leader runs at a time. Large tasks also wait for its memory budget.
	localTasks = 4
	// buildsAtOnce bounds the chunks that are read at a time for their skip indexes.
	buildsAtOnce = 4
)

// Helper is another member that runs tasks for the leader.
type Helper struct {
	Name string
	// Merge calls Bundler.Merge on the member, under the fence of the pass.
	Merge func(ctx context.Context, task *Task) (Result, error)
}

// workers hands out the places where the tasks of a pass run: some in this process, and one on each helper.
type workers struct {
	bundler *Bundler
	// local and builds hold a value for each running task or build of this process.
	local  chan struct{}
	builds chan struct{}
	// helpers has the helpers that are free.
	helpers chan *Helper
}

func newWorkers(s *Bundler) *workers {
	var helpers []Helper
	if s.Helpers != nil {
		helpers = s.Helpers()
	}
	w := &workers{
		bundler: s,
		local:   make(chan struct{}, localTasks),
		builds:  make(chan struct{}, buildsAtOnce),
		helpers: make(chan *Helper, len(helpers)),
	}
	for i := range helpers {
		w.helpers <- &helpers[i]
	}
	return w
}

// acquire waits for a place. It returns a helper, or nil for a place in this process. Helpers are used only while the
// leader is behind, and are then preferred.
func (w *workers) acquire() *Helper {
	var helpers <-chan *Helper
	if w.bundler.backlog.Lag() >= w.bundler.SpreadAfter {
		helpers = w.helpers
	}
	select {
	case helper := <-helpers:
		return helper
	default:
	}
	select {
	case helper := <-helpers:
		return helper
	case w.local <- struct{}{}:
		return nil
	}
}

func (w *workers) release(helper *Helper) {
	if helper == nil {
		<-w.local
	} else {
		w.helpers <- helper
	}
}

// run runs a task in an acquired place, and releases the place. If a helper fails, or is of a release that does not
// know tasks, the task runs in this process, and the helper gets no other task in this pass.
func (w *workers) run(ctx context.Context, helper *Helper, task *Task) (Result, error) {
	if helper != nil {
		result, err := helper.Merge(ctx, task)
		if err == nil {
			w.bundler.metrics.delegated.Inc()
			w.release(helper)
			return result, nil
		}
		if ctx.Err() != nil {
			return Result{}, err
		}
		w.bundler.Logger.Info("peer did not merge bundles, merging them here", "member", helper.Name, "err", err)
		w.local <- struct{}{}
	}
	defer w.release(nil)
	return w.bundler.Merge(ctx, task)
}
