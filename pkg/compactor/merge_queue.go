package compactor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/pkg/compactor/marks"
	"logstore/pkg/format/schema"
)

const (
	// A MergeTask is full when it has a stream for each worker and taskChunks chunks, or maxWaiting chunks.
	taskChunks = 256
	// localMerges bounds the tasks that the leader runs at a time. The second one uses the workers that the first one
	// leaves idle. More would only wait, and be lost to the helpers.
	localMerges = 2
	// maxHelperBudget bounds the bytes that a helper compresses again in one task, to a few minutes of work.
	maxHelperBudget = 128 << 20
)

// MergeHelper is another member that calls Compactor.MergeFor for the leader.
type MergeHelper = Helper[MergeTask, MergeResult]

// mergePool has the places where the merges of one pass run, and the budget that all of its tables share.
type mergePool struct {
	cfg *Config
	// helpers may be nil. They get tasks while the backlog lags.
	helpers   func() []MergeHelper
	backlog   *Backlog
	logger    *slog.Logger
	delegated prometheus.Counter

	// recompressed is the size of the chunks that were compressed again.
	recompressed atomic.Int64
}

// mergeQueue turns the streams of all plans of a table into tasks, and runs these in the background: in this process,
// and on helpers when the leader is behind. One goroutine calls add and finish.
type mergeQueue struct {
	writer  *chunkWriter
	o       *openTable
	workers *Workers[mergeJob, MergeResult]
	// spent is what all queues of the pass have compressed again. It counts against budget.
	spent  *atomic.Int64
	budget int64
	// ctx is canceled with the first error.
	ctx     context.Context
	cancel  context.CancelCauseFunc
	running sync.WaitGroup
	// next is the task that is being filled, and chunks the number of its chunks.
	next   *mergeJob
	chunks int

	mu   sync.Mutex
	done []replacement
}

// mergeJob is a task with the plan and the ID of each of its streams.
type mergeJob struct {
	task  MergeTask
	plans []*plan
	ids   []streamID
}

// replacement is a new chunk for a plan, with the keys of the chunks that it replaces.
type replacement struct {
	plan    *plan
	id      streamID
	name    schema.ChunkName
	sources []string
}

func (p *mergePool) newQueue(ctx context.Context, o *openTable, writer *chunkWriter) *mergeQueue {
	q := &mergeQueue{writer: writer, o: o, spent: &p.recompressed, budget: p.cfg.RecompressBytes, next: &mergeJob{}}
	q.ctx, q.cancel = context.WithCancelCause(ctx)
	cfg := WorkersConfig[mergeJob, MergeResult]{
		Local: func(ctx context.Context, job *mergeJob) (MergeResult, error) {
			m := &merger{chunkWriter: writer, spent: q.spent, budget: q.budget}
			return m.run(ctx, &job.task)
		},
		LocalTasks: localMerges,
		Behind:     func() bool { return p.backlog.Lag() >= p.cfg.SpreadAfter() },
		Delegated:  p.delegated,
		Logger:     p.logger,
	}
	if p.helpers != nil {
		for _, h := range p.helpers() {
			merge := func(ctx context.Context, job *mergeJob) (MergeResult, error) { return q.delegate(ctx, h, job) }
			cfg.Helpers = append(cfg.Helpers, Helper[mergeJob, MergeResult]{Name: h.Name, Merge: merge})
		}
	}
	q.workers = NewWorkers(cfg)
	return q
}

// add adds the chunks of a stream. It waits while all workers are busy.
func (q *mergeQueue) add(p *plan, id streamID, chunks []schema.ChunkName) error {
	keys := make([]string, len(chunks))
	for i := range chunks {
		keys[i] = chunks[i].Key()
	}
	job := q.next
	job.task.Streams, job.plans, job.ids = append(job.task.Streams, keys), append(job.plans, p), append(job.ids, id)
	job.task.Series = append(job.task.Series, string(id.series[:]))
	if q.chunks += len(keys); q.chunks >= taskChunks && len(job.ids) >= rewriteWorkers || q.chunks >= maxWaiting {
		q.start()
	}
	return context.Cause(q.ctx)
}

// start starts the task that was being filled.
func (q *mergeQueue) start() {
	job, helper := q.next, q.workers.Acquire()
	q.next, q.chunks = &mergeJob{}, 0
	job.task.Table = q.o.name
	job.task.Budget = min(q.budget-q.spent.Load(), maxHelperBudget)
	q.running.Go(func() {
		result, err := q.workers.Run(q.ctx, helper, job)
		done, invalid := job.replacements(&result)
		if err = errors.Join(err, invalid); err != nil {
			q.cancel(err)
		}
		q.mu.Lock()
		defer q.mu.Unlock()
		q.done = append(q.done, done...)
		q.o.recompression.add(&result)
	})
}

// delegate runs a task on a helper. The chunks of a result that cannot be used are left to their marks.
func (q *mergeQueue) delegate(ctx context.Context, helper MergeHelper, job *mergeJob) (MergeResult, error) {
	result, err := helper.Merge(ctx, &job.task)
	if err != nil {
		return MergeResult{}, err
	}
	done, err := job.replacements(&result)
	if result.Failure != "" {
		err = errors.New(result.Failure)
	}
	// The helper does not know the notices of this pass.
	if slices.ContainsFunc(done, func(r replacement) bool { return q.writer.isKeyTaken(r.name.ChunkRef) }) {
		err = errors.New("cannot use a merged chunk: it has the same object key as a chunk that is being deleted")
	}
	for _, key := range result.Marks {
		if o, _ := marks.Parse(q.o.bucket, key); o.Kind != marks.New {
			err = fmt.Errorf("a chunk merge task returned %q, which is not a valid object key for a list "+
				"of new chunks", key)
		}
	}
	if err != nil {
		return MergeResult{}, err
	}
	q.o.mu.Lock()
	defer q.o.mu.Unlock()
	q.o.helpersMarks = append(q.o.helpersMarks, result.Marks...)
	q.spent.Add(result.Spent)
	return result, nil
}

// replacements returns the new chunks of a result. It stops with an error at one that does not belong to the task.
func (j *mergeJob) replacements(result *MergeResult) (done []replacement, _ error) {
	for _, m := range result.Chunks {
		name, err := schema.ParseChunkKey(m.Key)
		if err != nil || m.Stream < 0 || m.Stream >= len(j.ids) || name.Tenant != j.ids[m.Stream].tenant {
			return done, fmt.Errorf("a chunk merge task returned the chunk %q, which belongs to none of the "+
				"streams being merged", m.Key)
		}
		name.KB, name.Entries, name.Sized = m.KB, m.Entries, m.Entries > 0
		done = append(done, replacement{plan: j.plans[m.Stream], id: j.ids[m.Stream], name: name, sources: m.Sources})
	}
	return done, nil
}

// finish waits for all tasks, and enters their chunks into the plans. If failure is not nil, it cancels the tasks.
func (q *mergeQueue) finish(failure error) error {
	defer q.cancel(nil)
	if failure != nil {
		q.cancel(failure)
	} else if q.chunks > 0 {
		q.start()
	}
	q.running.Wait()
	if err := context.Cause(q.ctx); err != nil {
		return err
	}
	for i := range q.done {
		r := &q.done[i]
		r.plan.addChunk(r.id, r.name)
		for _, key := range r.sources {
			r.plan.removed[key] = reasonMerge
		}
	}
	return nil
}
