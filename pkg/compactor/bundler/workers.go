package bundler

import "logstore/pkg/compactor"

const (
	// localTasks bounds the tasks that the leader runs at a time. Large tasks also wait for its memory budget.
	localTasks = 4
	// buildsAtOnce bounds the chunks that are read at a time for their skip indexes.
	buildsAtOnce = 4
)

// Helper is another member that calls Bundler.Merge for the leader.
type Helper = compactor.Helper[Task, Result]

// workers has the places where the tasks and the builds of a pass run.
type workers struct {
	*compactor.Workers[Task, Result]
	// builds holds a value for each running build.
	builds chan struct{}
}

func newWorkers(s *Bundler) *workers {
	cfg := compactor.WorkersConfig[Task, Result]{
		Local:      s.Merge,
		LocalTasks: localTasks,
		Behind:     func() bool { return s.backlog.Lag() >= s.SpreadAfter },
		Delegated:  s.metrics.delegated,
		Logger:     s.Logger,
	}
	if s.Helpers != nil {
		cfg.Helpers = s.Helpers()
	}
	return &workers{Workers: compactor.NewWorkers(cfg), builds: make(chan struct{}, buildsAtOnce)}
}
