package querier

import (
	"context"
	"encoding/binary"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/growstack"
	"logstore/pkg/logql/engine"
)

// A metric query keeps its work if it times out or is abandoned: the runs that have finished are cached all the same.
// Runs of one day would lose the least, but each run waits for the bucket again, and most queries over a month are
// short. So a run covers many days, and is cut only if it turns out to be slow:
//
//   - A run on this member ends early at a checkpoint (engine.Checkpoint), and another run takes the remaining steps.
//   - A run in shards or on another member has no checkpoint. If a query is interrupted before any run has finished,
//     it leaves a note in the cache, and the next attempt has one run for each day.

const (
	// firstCheckpoint is how long the first run of a query lasts before its checkpoint is due.
	firstCheckpoint = 2 * time.Second
	// slowNoteLifetime is how long the note of an interrupted query holds.
	slowNoteLifetime = 15 * time.Minute
	// keepTimeout bounds the lookup of the index by which an interrupted query validates its results.
	keepTimeout = 2 * time.Second
)

// progress says what an interrupted query has left for its next attempt.
type progress uint8

const (
	noProgress progress = iota
	notedAsSlow
	partlyCached
)

// advice returns the end of the message of a timeout.
func (p progress) advice() string {
	switch p {
	case notedAsSlow:
		return "; if you retry, the query runs day by day and caches each day that it finishes"
	case partlyCached:
		return "; the finished part of the time range is cached, so a retry will get further"
	}
	return ""
}

// finishedRun is the result of some steps of a range query, or of some slices of an instant query.
type finishedRun struct {
	gap
	series   engine.Matrix
	warnings []string
	// cacheable is set if nothing may be missing in the result.
	cacheable bool
}

// gapRunner evaluates the gaps that the cache has left of a metric query, and caches the results.
type gapRunner struct {
	*request
	// cache may be nil.
	cache *resultsCache
	// step is the distance of the steps, and window is how much time each step reads.
	step   time.Duration
	window time.Duration
	// exec evaluates the steps of a run. The checkpoint may be nil.
	exec func(ctx context.Context, run gap, checkpoint *engine.Checkpoint) (engine.Matrix, []string, error)
	// keep caches some runs, which are in ascending order. It reports whether it has cached anything.
	keep func(ctx context.Context, runs []finishedRun) bool
}

// run evaluates the runs. It returns their results in ascending order, possibly in more pieces.
func (g *gapRunner) run(ctx context.Context, runs []gap) ([]finishedRun, error) {
	began := g.q.now()
	daySteps := int(max(1, max(time.Duration(day), engine.LeastRun(g.window, g.step))/g.step))
	days := cutGaps(runs, daySteps)
	divisible := g.cache != nil && len(days) > len(runs)
	parallel := g.spread.parallel()
	if divisible && g.cache.notedAsSlow(ctx, began) {
		runs, parallel, divisible = days, g.spread.parallelDays(), false
	}

	pieces := make([][]finishedRun, len(runs))
	eg, inner := errgroup.WithContext(ctx)
	eg.SetLimit(parallel)
	for i, run := range runs {
		eg.Go(func() (err error) {
			growstack.Grow()
			pieces[i], err = g.runInPieces(inner, run, began)
			return err
		})
	}
	err := eg.Wait()
	finished := slices.Concat(pieces...)

	// After other errors nothing is cached, or repeating a query would get it past a limit of bytes.
	interrupted := g.ctx.Err() != nil
	if g.cache == nil || err != nil && !interrupted {
		return finished, err
	}
	kept := g.keepComplete(ctx, finished)
	if kept {
		g.noteProgress(partlyCached)
	}
	stuck := err != nil && len(finished) == 0 && g.q.now().Sub(began) >= g.patience(0)
	if stuck && divisible {
		g.cache.noteAsSlow(g.q.now())
		g.noteProgress(notedAsSlow)
	}
	return finished, err
}

// runInPieces evaluates a run, from checkpoint to checkpoint. After an error it returns the pieces that have finished.
func (g *gapRunner) runInPieces(ctx context.Context, run gap, began time.Time) (pieces []finishedRun, _ error) {
	for run.from < run.to {
		if err := ctx.Err(); err != nil {
			return pieces, err
		}
		var checkpoint *engine.Checkpoint
		if g.cache != nil {
			now := g.q.now()
			due := now.Add(g.patience(now.Sub(began)))
			checkpoint = &engine.Checkpoint{Due: func() bool { return !g.q.now().Before(due) }}
		}
		series, warnings, err := g.exec(ctx, run, checkpoint)
		if err != nil {
			return pieces, err
		}

		piece := finishedRun{gap: run, series: series, warnings: warnings}
		if checkpoint != nil && checkpoint.Steps > 0 {
			piece.to = run.from + checkpoint.Steps
		}
		// The flag is read now, because the runs that an interruption cuts off may set it later.
		g.mu.Lock()
		piece.cacheable = !g.incomplete && len(warnings) == 0
		g.mu.Unlock()
		pieces = append(pieces, piece)
		run.from = piece.to
	}
	return pieces, nil
}

// patience returns how long a run lasts before its checkpoint is due. It grows with the age of the query, so that a
// long query has few runs and still loses only a fraction of its work.
func (g *gapRunner) patience(age time.Duration) time.Duration {
	return smaller(max(firstCheckpoint, age/2), g.lim.QueryTimeout/4)
}

// keepComplete caches the runs that lack nothing, even if the query has ended.
func (g *gapRunner) keepComplete(ctx context.Context, runs []finishedRun) bool {
	runs = slices.DeleteFunc(slices.Clone(runs), func(run finishedRun) bool { return !run.cacheable })
	if len(runs) == 0 {
		return false
	}
	if ctx.Err() != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), keepTimeout)
		defer cancel()
	}
	return g.keep(ctx, runs)
}

// noteProgress records what the next attempt of the query gains.
func (r *request) noteProgress(p progress) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.progress = max(r.progress, p)
}

// slowKey is the key of the note that the query was interrupted. It is shorter than the keys of splits.
func (k *resultsCache) slowKey() string { return string(k.key) + "slow" }

func (k *resultsCache) noteAsSlow(now time.Time) {
	k.cache.Put(k.slowKey(), binary.AppendVarint(nil, now.Unix()))
}

func (k *resultsCache) notedAsSlow(ctx context.Context, now time.Time) bool {
	noted, n := binary.Varint(k.cache.Get(ctx, k.slowKey())[0])
	return n > 0 && now.Sub(time.Unix(noted, 0)).Abs() < slowNoteLifetime
}
