package bundler

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/iolock"
	"logstore/pkg/compactor"
	"logstore/pkg/format/chunk"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/store/skipstore"
)

const (
	// buildsAtOnce bounds the chunks that this process reads at a time for their skip indexes.
	buildsAtOnce = 8
	// maxUnwritten is the size from which a task writes the skip indexes that it has built.
	maxUnwritten = maxBundle / 2
	// MaxBuildTime bounds BuildTask.Time.
	MaxBuildTime = 5 * time.Minute
)

// BuildTask is the build of the skip indexes of some chunks of one tenant and day. Members exchange it as JSON.
type BuildTask struct {
	// Versions are those that the leader expects of the new bundles.
	Versions string
	Chunks   []model.ChunkRef
	// Time is how long the task may build. It then writes what it has, and leaves the other chunks to a later pass.
	Time time.Duration
}

// BuildResult is the result of a BuildTask.
type BuildResult struct {
	// Built counts the skip indexes that are in the bucket now.
	Built int
	// Unreadable are the chunks that are missing, damaged or archived. The check of the bucket reports them.
	Unreadable []model.ChunkRef
}

// BuildHelper is another member that calls Bundler.RunBuild for the leader.
type BuildHelper = compactor.Helper[BuildTask, BuildResult]

// RunBuild runs a task of this or another member.
//
// A skip index has values of lines that may be deleted next. So the task leaves nothing in a buffer: it writes its
// bundles with the leader's fence before it returns, and the leader applies delete requests only between passes.
func (s *Bundler) RunBuild(ctx context.Context, task *BuildTask) (BuildResult, error) {
	if task.Versions != skipstore.BundleVersions {
		return BuildResult{}, fmt.Errorf("cannot build skip indexes with the format versions %q; this member may run "+
			"a different release than the compactor", task.Versions)
	}
	out := &built{write: s.Write}
	building, stop := context.WithTimeout(ctx, min(task.Time, MaxBuildTime))
	defer stop()
	group, building := errgroup.WithContext(building)
	for _, ref := range task.Chunks {
		if s.builds.Acquire(building, 1) != nil {
			break
		}
		group.Go(func() error {
			defer s.builds.Release(1)
			encoded, err := s.Build(building, s.Bucket.NameOf(ref))
			if err != nil && building.Err() != nil {
				return nil //nolint:nilerr // The time is up, or another build reports its error.
			}
			return out.add(ctx, ref, encoded, err)
		})
	}
	err := errors.Join(group.Wait(), out.flush(ctx))
	return out.result, err
}

// isUnreadable reports whether the error of a chunk is permanent.
func isUnreadable(err error) bool {
	return errors.Is(err, objstore.ErrNotFound) || errors.Is(err, chunk.ErrCorrupt) ||
		errors.Is(err, chunk.ErrForeign) || objstore.IsUnreadable(err)
}

// built collects the skip indexes of a task.
type built struct {
	write func(context.Context, map[model.ChunkRef][]byte) error

	// mu is held during a write, so that builds wait for it and their memory stays bounded.
	mu        iolock.Mutex
	unwritten map[model.ChunkRef][]byte
	size      int
	result    BuildResult
}

// add takes the result of Bundler.Build.
func (b *built) add(ctx context.Context, ref model.ChunkRef, encoded []byte, err error) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case isUnreadable(err):
		b.result.Unreadable = append(b.result.Unreadable, ref)
		return nil
	case err != nil:
		return err
	}

	if b.unwritten == nil {
		b.unwritten = map[model.ChunkRef][]byte{}
	}
	b.unwritten[ref] = encoded
	b.size += len(encoded)
	if b.size < maxUnwritten {
		return nil
	}
	return b.flushLocked(ctx)
}

func (b *built) flush(ctx context.Context) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.flushLocked(ctx)
}

func (b *built) flushLocked(ctx context.Context) error {
	if len(b.unwritten) == 0 {
		return ctx.Err()
	}
	if err := b.write(ctx, b.unwritten); err != nil {
		return err
	}
	b.result.Built += len(b.unwritten)
	b.unwritten, b.size = nil, 0
	return nil
}
