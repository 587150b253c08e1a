package leader

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"golang.org/x/sync/semaphore"

	"logstore/pkg/deletes"
	"logstore/pkg/objstore"
)

const (
	// readTimeout bounds the reading for which a flush waits, and unknownFor is the pause after one that has failed.
	readTimeout = 5 * time.Second
	unknownFor  = 10 * time.Second
	// absentKey is only asked for, to see whether a bucket answers.
	absentKey = ProbePrefix + "absent"
)

// KeyCheck tells a member which keys a new chunk must not get: those of chunks that the leader may remove at any
// moment, and those of chunks in which a delete request hides lines. Lines that are pushed again would get such a key.
// It is safe for concurrent use.
type KeyCheck struct {
	watch   *Watch
	deletes *deletes.Store
	logger  *slog.Logger

	// reading is held while Prepare reads the bucket. It guards failed, the time of the last failed reading.
	reading *semaphore.Weighted
	failed  time.Time
}

// NewKeyCheck returns the check of a member. requests is nil if there are no delete requests.
func NewKeyCheck(watch *Watch, requests *deletes.Store, logger *slog.Logger) *KeyCheck {
	return &KeyCheck{watch: watch, deletes: requests, logger: logger, reading: semaphore.NewWeighted(1)}
}

// Taken reports whether a new chunk must not get a content key. Every key counts as taken while the notices or the
// delete requests are out of date.
func (k *KeyCheck) Taken(tenant, contentKey string) bool {
	return k.watch.Condemned(contentKey) ||
		k.deletes != nil && (k.deletes.WasRewritten(tenant, contentKey) || !k.deletes.IsRecent())
}

// Prepare brings up to date what Taken knows, and reports whether it could. If not, a new chunk needs a key that no
// other chunk has had.
//
// Prepare returns an error if the bucket of the chunk's period does not answer at all. A write under such a key would
// then fail too, but might still take effect. Its retry would have the usual key, and leave a chunk that no index
// references.
func (k *KeyCheck) Prepare(ctx context.Context, period int) (known bool, err error) {
	k.watch.poller.Use(0)
	if k.deletes != nil {
		k.deletes.UseOnce()
	}
	if k.isRecent() {
		return true, nil
	}
	b := k.watch.index[period]
	if _, err := b.Stat(ctx, absentKey); objstore.IsTemporary(err) {
		return false, fmt.Errorf("cannot write a chunk to %s: %w", b.Name(), err)
	}
	if err := k.reading.Acquire(ctx, 1); err != nil {
		return false, err
	}
	defer k.reading.Release(1)
	if known = k.isRecent(); known || time.Since(k.failed) < unknownFor {
		return known, nil
	}
	err = k.read(ctx)
	if known = k.isRecent(); !known && ctx.Err() == nil {
		k.failed = time.Now()
		k.logger.Warn("cannot read which chunks the compactor is deleting; new chunks get unique keys so that they "+
			"are not deleted too", "err", err)
	}
	return known, ctx.Err()
}

// isRecent leaves a part of the age that Watch.Condemned accepts for encoding and writing the chunk.
func (k *KeyCheck) isRecent() bool {
	return k.watch.current().youngerThan(k.watch.cfg.watchInterval()*3/2) && (k.deletes == nil || k.deletes.IsRecent())
}

func (k *KeyCheck) read(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	if k.deletes != nil && !k.deletes.IsRecent() {
		if err := k.deletes.Refresh(ctx); err != nil {
			return err
		}
	}
	_, err := k.watch.read(ctx)
	return err
}
