package compactor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

// tableCompactor finds the tables that need work, and runs a tableJob for each of them.
type tableCompactor struct {
	cfg     *Config
	buckets indexBuckets
	tables  *tableStore
	writers *writerDeps
	// helpers and compacted are Deps.Helpers and Deps.Compacted. Both may be nil.
	helpers   func() []MergeHelper
	compacted func(day int64)
	logger    *slog.Logger
	metrics   *metrics
	now       func() time.Time

	seen *seenTables
	// backlog has the tables that need work.
	backlog *Backlog
}

// follow empties the backlog, which only the leader reports.
func (c *tableCompactor) follow() { c.backlog.Set() }

// compactTables runs the job of each table that needs work. restored has the local files of an undo, by table. The
// tables that are published are taken out of it.
func (c *tableCompactor) compactTables(ctx context.Context, p *pass, restored map[tableID][]string) error {
	var mu sync.Mutex // It guards errs and restored.
	var errs []error
	group := errgroup.Group{}
	group.SetLimit(c.cfg.Parallelism)
	for _, j := range c.withWork(ctx, c.newJobs(p, restored)) {
		if ctx.Err() != nil {
			break
		}
		t := j.t
		group.Go(func() error {
			tableCtx, cancel := ctx, context.CancelFunc(func() {})
			if c.cfg.TableTimeout > 0 {
				tableCtx, cancel = context.WithTimeout(ctx, c.cfg.TableTimeout)
			}
			defer cancel()
			err := j.run(tableCtx)

			mu.Lock()
			defer mu.Unlock()
			if j.published {
				delete(restored, t.id())
			}
			if err != nil {
				c.metrics.tables.WithLabelValues("failed").Inc()
				errs = append(errs, fmt.Errorf("cannot compact table %s: %w", t.name, err))
				return nil
			}
			c.backlog.Done(t.prefix())
			return nil
		})
	}
	_ = group.Wait() // The functions return nil.
	return errors.Join(errs...)
}

// newJobs returns a job for each table of a pass.
func (c *tableCompactor) newJobs(p *pass, restored map[tableID][]string) []*tableJob {
	merges := &mergePool{
		cfg:       c.cfg,
		helpers:   c.helpers,
		backlog:   c.backlog,
		logger:    c.logger,
		delegated: c.metrics.delegated,
	}
	jobs := make([]*tableJob, len(p.tables))
	for i, t := range p.tables {
		skipped := i < c.cfg.SkipNewest
		tooOld := c.cfg.NewestTables != 0 && i >= c.cfg.SkipNewest+c.cfg.NewestTables
		jobs[i] = &tableJob{
			cfg:       c.cfg,
			store:     c.tables,
			seen:      c.seen,
			writers:   c.writers,
			compacted: c.compacted,
			metrics:   c.metrics,
			now:       c.now,
			term:      p.term,
			began:     p.began,
			expiry:    p.expiry,
			due:       p.due,
			merges:    merges,
			t:         t,
			manifests: p.manifests[t.bucket],
			compact:   !skipped && !tooOld,
			restored:  restored[t.id()],
		}
	}
	return jobs
}
