package memberdir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"logstore/internal/backoff"
	"logstore/internal/redact"
	"logstore/pkg/ingester"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/store/fsck"
)

// Loki does not flush when it stops. So a member that takes pushes writes the lines of Loki's write-ahead log to the
// bucket, before it is ready. They do not pass the ingester, which would apply limits and remove the label of a shard.
// A replay that was interrupted is repeated, and writes the same chunks. Queries drop the duplicates of lines that Loki
// had flushed.
//
// An old log must not keep new lines out. So after lokiWALWait the member becomes ready, and the replay goes on beside
// it. Until the replay has succeeded, queries of the log's times warn, and no delete request finishes.

const (
	// lokiWALWait is how long a start waits for the replay.
	lokiWALWait = 30 * time.Second
	// maxReplayPause bounds the pause before another attempt, which reads the whole log again.
	maxReplayPause = 10 * time.Minute
)

var errReplayRuns = errors.New("the replay is running")

// unreadLokiWAL is a log of Loki with lines that queries may miss.
type unreadLokiWAL struct {
	*fsck.LokiWAL
	// pending says why the log is not yet replayed. It is nil if only its damage is left.
	pending error
}

// isPresent reports whether the operator has not moved the log away.
func (w unreadLokiWAL) isPresent() bool {
	_, err := os.Lstat(w.Newest)
	return !errors.Is(err, os.ErrNotExist)
}

// RunAfter replays the logs that Loki has left, and runs the ingester.
func (r *Recovery) RunAfter(ctx context.Context, found []*fsck.LokiWAL) error {
	var logs []unreadLokiWAL
	for _, wal := range found {
		logs = append(logs, unreadLokiWAL{wal, errReplayRuns})
	}
	r.unread.Store(&logs)
	r.OnLookup(r.warnOfLokiWALs)

	replaying, stop := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		r.replayLokiWALs(replaying, logs)
	}()
	select {
	case <-ended:
	case <-time.After(lokiWALWait):
		r.Logger.Warn("starting without the lines that Loki has left, queries of their times warn",
			"err", r.LokiWALsReplayed())
	}
	err := r.Run(ctx)
	stop()
	<-ended
	return err
}

// replayLokiWALs tries the logs until all are replayed or moved away, or until ctx ends.
func (r *Recovery) replayLokiWALs(ctx context.Context, logs []unreadLokiWAL) {
	for pause := (backoff.Backoff{Min: time.Second, Max: maxReplayPause}); ; {
		var left []unreadLokiWAL
		for i, w := range logs {
			isPresent := w.isPresent()
			if isPresent && w.pending != nil {
				w.pending = r.replayLokiWAL(ctx, w.LokiWAL)
				if ctx.Err() != nil {
					return
				}
				if w.pending != nil {
					r.Logger.Warn("cannot replay the WAL of Loki, retrying", "err", w.pending, "dir", w.Dir)
				} else if w.Damage != nil {
					r.Logger.Warn("lines of Loki may be missing", "err", w.Damage, "dir", w.Dir)
				}
			}
			if isPresent && (w.pending != nil || w.Damage != nil) {
				left = append(left, w)
			}
			r.unread.Store(new(slices.Concat(left, logs[i+1:])))
		}
		if logs = left; r.LokiWALsReplayed() == nil || pause.Wait(ctx) != nil {
			return
		}
	}
}

// lokiLosses returns the logs of Loki that are damaged or not yet replayed, and that the operator has not moved away.
func (r *Recovery) lokiLosses() (present []unreadLokiWAL) {
	if unread := r.unread.Load(); unread != nil {
		for _, wal := range *unread {
			if wal.isPresent() {
				present = append(present, wal)
			}
		}
	}
	return present
}

// LokiWALsReplayed returns an error with the cause while a log of Loki waits for its replay.
func (r *Recovery) LokiWALsReplayed() error {
	for _, wal := range r.lokiLosses() {
		if wal.pending != nil {
			return fmt.Errorf("%w: the %s of Loki is not yet replayed: %s",
				ingester.ErrNotReady, wal.Noun(), redact.Places(wal.pending.Error()))
		}
	}
	return nil
}

// Replayed implements watermark.Memory. It fails a barrier while a log of Loki waits for its replay, which would bring
// back the lines of a delete request that is processed at the same time.
func (r *Recovery) Replayed() error { return cmp.Or(r.Ingester.Replayed(), r.LokiWALsReplayed()) }

// warnOfLokiWALs adds a warning to a lookup whose times a log of Loki may have, if that log could not be read.
func (r *Recovery) warnOfLokiWALs(ctx context.Context, sel logql.Selection) {
	for _, wal := range r.lokiLosses() {
		if sel.Interval.Start > wal.LastWrite.UnixNano() {
			continue
		}
		problem := "cannot read all of"
		if wal.pending != nil {
			problem = "has not yet replayed"
		}
		logql.FetchStatsOf(ctx).Lose(fmt.Sprintf("member %s %s the %s that Loki wrote until %s; to accept the loss, "+
			"move it away from the directory that the member's log names",
			r.Member, problem, wal.Noun(), wal.LastWrite.UTC().Format(time.RFC3339)))
	}
}

// Unindexed implements fanout.DataVersions.Unindexed. With the times of such a log, peers ask this member about them,
// and get its warning.
func (r *Recovery) Unindexed(tenant string) (hours model.Intervals, streams int) {
	hours, streams = r.Ingester.Unindexed(tenant)
	for _, wal := range r.lokiLosses() {
		hours = append(hours, model.Covering(0, wal.LastWrite.UnixNano(), time.Hour)).Merged()
	}
	return hours, streams
}
