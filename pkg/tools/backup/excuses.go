package backup

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/compactor"
	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/retention"
	"logstore/pkg/store/fsck"
)

// excuses knows which chunks the store has removed on purpose.
//
// Only the present retention counts. If an operator has corrected a period that was too short, the expired days are
// lost. A size bound counts only for the days that the compactor says it has removed for that reason.
type excuses struct {
	*run
	// decisions has one decision for each policy. It is nil until read has succeeded.
	decisions   []*retention.Decision
	sizeHorizon int64
}

// read reads the retention and the delete requests once. It is called after the index was read, so it finds the reason
// for each change of that index.
func (x *excuses) read(ctx context.Context) error {
	if x.decisions != nil {
		return nil
	}
	if err := x.From.Requests.Refresh(ctx); err != nil {
		return fmt.Errorf("cannot read the delete requests: %w", err)
	}
	expired, err := compactor.ReadExpired(ctx, x.From.Home(fsck.RetentionKind), x.From.Index)
	if err != nil {
		return err
	}
	now := time.Now()
	for _, policy := range append(expired.Policies, x.Retention) {
		schedule := retention.Schedule{Current: []retention.Policy{policy}}
		x.decisions = append(x.decisions, schedule.Decide(now, retention.NewUsage(x.From.Periods, now)))
	}
	x.sizeHorizon = expired.SizeHorizon
	return nil
}

// unexcused returns those chunks of one tenant that have not expired, and that no filter deletes whole. If the labels
// matter for that, it reads one chunk of each stream. The result leaves out the expired lines of these chunks.
func (x *excuses) unexcused(ctx context.Context, gone fsck.ChunkSet, filters []*deletes.Filter) (fsck.ChunkSet, error) {
	filters = slices.DeleteFunc(slices.Clone(filters), func(f *deletes.Filter) bool { return !f.WholeStreams() })
	var policies []*retention.Tenant
	for _, decision := range x.decisions {
		policies = append(policies, decision.Tenant(gone.Chunks[0].Tenant))
	}
	gone = gone.Where(func(name schema.ChunkName) bool {
		hasExpiredBySize := name.Through < x.sizeHorizon && x.From.StoreOf(name).Filesystem
		return !hasExpiredBySize && !slices.ContainsFunc(policies, func(t *retention.Tenant) bool {
			return !t.ByStream() && t.Stream(labels.EmptyLabels()).Expires(name)
		})
	})
	// A rewrite can shorten a chunk, or cut it into pieces. So its beginning may expire before its end.
	gone.Cutoff = func(name schema.ChunkName, stream labels.Labels) (cutoff int64) {
		if x.From.StoreOf(name).Filesystem {
			cutoff = x.sizeHorizon
		}
		for _, t := range policies {
			cutoff = max(cutoff, t.Stream(stream).For(name))
		}
		return cutoff
	}
	if len(filters) == 0 && !slices.ContainsFunc(policies, (*retention.Tenant).ByStream) {
		return gone, nil
	}

	var mu sync.Mutex
	labelsOf, streams := map[fsck.StreamID]labels.Labels{}, slices.Collect(maps.Values(gone.ByStream()))
	err := fsck.InParallel(ctx, x.Parallel, streams, func(ctx context.Context, chunks []schema.ChunkName) error {
		for _, name := range chunks {
			fetched, err := gone.Bucket.Fetch(ctx, name)
			if err != nil {
				return err
			}
			if fetched.Chunk != nil {
				mu.Lock()
				labelsOf[fsck.StreamOf(name.ChunkRef)] = fetched.Chunk.Labels.Copy()
				mu.Unlock()
				break
			}
		}
		return nil
	})
	return gone.Where(func(name schema.ChunkName) bool {
		stream, isReadable := labelsOf[fsck.StreamOf(name.ChunkRef)]
		expires := func(t *retention.Tenant) bool { return t.Stream(stream).Expires(name) }
		covers := func(f *deletes.Filter) bool { return f.Covers(name.Bounds()) && f.MatchStream(stream) }
		return !isReadable || (!slices.ContainsFunc(policies, expires) && !slices.ContainsFunc(filters, covers))
	}), err
}
