package bundler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/model"
	"logstore/pkg/store/skipstore"
)

// chunksPerTask bounds a BuildTask. With full chunks it takes some seconds of each processor.
const chunksPerTask = 256

// buildAll builds the skip indexes that the tables lack, until the pass has used up its time or its chunks.
func (p *pass) buildAll(ctx context.Context) error {
	var errs []error
	for _, t := range slices.Backward(p.open) {
		if p.left.of(t.Name) == 0 || !p.mayBuild(ctx) {
			continue
		}
		if err := p.buildTable(ctx, t); err != nil {
			errs = append(errs, fmt.Errorf("cannot build the skip indexes of table %s: %w", t.Name, err))
		}
	}
	return errors.Join(errs...)
}

func (p *pass) mayBuild(ctx context.Context) bool {
	return p.room.Load() > 0 && !p.outOfTime() && ctx.Err() == nil
}

// buildTable builds the skip indexes that a table lacks.
func (p *pass) buildTable(ctx context.Context, t *pastTable) error {
	p.left.recount(t.Name)
	jobs, err := p.jobsOf(ctx, t)
	if err != nil {
		return err
	}
	var group errgroup.Group
	group.SetLimit(jobsAtOnce)
	for _, j := range jobs {
		if p.outcomes[t.Name][j.tenant] != nil {
			continue
		}
		group.Go(func() error {
			if !p.mayBuild(ctx) {
				return nil
			}
			plan, err := j.readPlan(ctx)
			if err != nil {
				return err
			}
			return j.optional(j.build(ctx, plan.unbuilt))
		})
	}
	return group.Wait()
}

// build hands the chunks to the members in tasks. After a task has failed it starts no other.
func (j *job) build(ctx context.Context, refs []model.ChunkRef) error {
	group, failed := errgroup.WithContext(ctx)
	for chunks := range slices.Chunk(refs, chunksPerTask) {
		helper := j.builders.Acquire()
		chunks = chunks[:j.takeRoom(len(chunks))]
		if len(chunks) == 0 || j.outOfTime() || failed.Err() != nil {
			j.room.Add(int64(len(chunks)))
			j.builders.Release(helper)
			break
		}
		task := &BuildTask{Versions: skipstore.BundleVersions, Chunks: chunks, Time: j.buildTime()}
		group.Go(func() error {
			result, err := j.builders.Run(ctx, helper, task)
			for _, ref := range result.Unreadable {
				j.unreadable.Store(ref, true)
			}
			j.metrics.chunks.WithLabelValues("failed").Add(float64(len(result.Unreadable)))
			j.metrics.chunks.WithLabelValues("built").Add(float64(result.Built))
			j.left.subtract(j.t.Name, result.Built+len(result.Unreadable))
			return err
		})
	}
	return group.Wait()
}

// takeRoom returns how many of some chunks the pass may still read, and counts them as read.
func (p *pass) takeRoom(chunks int) int {
	for {
		room := p.room.Load()
		taken := min(room, int64(chunks))
		if p.room.CompareAndSwap(room, room-taken) {
			return int(taken)
		}
	}
}

// buildTime returns how long a task may build that begins now. The last tasks of a pass get the time to read a chunk.
func (p *pass) buildTime() time.Duration {
	const least = 10 * time.Second
	if p.PassTime == 0 {
		return MaxBuildTime
	}
	return max(p.PassTime-p.Now().Sub(p.began), least)
}
