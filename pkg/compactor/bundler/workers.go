package bundler

import "logstore/pkg/compactor"

// localTasks bounds the merges, and the builds, that the leader runs at a time. Large merges also wait for its memory
// budget.
const localTasks = 4

// Helper is another member that calls Bundler.Merge for the leader.
type Helper = compactor.Helper[Task, Result]

// newWorkers returns the places where the merges of a pass run.
func newWorkers(s *Bundler) *compactor.Workers[Task, Result] {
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
	return compactor.NewWorkers(cfg)
}

// newBuilders returns the places where the builds of a pass run.
func newBuilders(s *Bundler) *compactor.Workers[BuildTask, BuildResult] {
	cfg := compactor.WorkersConfig[BuildTask, BuildResult]{
		Local:      s.RunBuild,
		LocalTasks: localTasks,
		Behind:     func() bool { return true },
		Delegated:  s.metrics.delegated,
		Logger:     s.Logger,
	}
	if s.BuildHelpers != nil {
		cfg.Helpers = s.BuildHelpers()
	}
	return compactor.NewWorkers(cfg)
}
