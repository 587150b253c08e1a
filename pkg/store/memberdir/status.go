package memberdir

import (
	"context"
	"errors"
	"fmt"
	"time"

	"logstore/pkg/ingester"
	"logstore/pkg/model"
	"logstore/pkg/store/fsck"
)

// State says whether a store uses a directory, or how it has left it.
type State int

// The states of a directory.
const (
	// Unknown means that the lock cannot be tried, or that there is none: Loki takes none.
	Unknown State = iota
	Running
	StoppedClean
	StoppedWithLines
)

// Question says which lines a command is about.
type Question struct {
	Bucket *fsck.Bucket
	Days   fsck.Days
	// Loki is the result of FindLokiWALs.
	Loki []*fsck.LokiWAL
	// EvenIfRunning asks for the unflushed lines of a running store, too.
	EvenIfRunning bool
}

// Status describes a directory to a command that copies the bucket.
type Status struct {
	State State
	// RunsSince is when a running store that writes the bucket's index took the lock, or zero. The path alone proves
	// nothing, because the new store may have the same one.
	RunsSince time.Time
	// Unflushed describes the logs that have lines which the bucket may lack. It is empty if there are none.
	Unflushed string
	// LokiWrote is the time of the last write to such a log, if Loki has written it.
	LokiWrote time.Time
}

// IsStopped reports whether a store has run in the directory, and has ended.
func (s Status) IsStopped() bool { return s.State == StoppedClean || s.State == StoppedWithLines }

// MayStrandLines reports whether there may be unflushed lines, and no store is known to run that would flush them.
func (s Status) MayStrandLines() bool { return s.Unflushed != "" && s.State != Running }

// Status tries the lock and reads the logs. A log that cannot be read counts as one with lines.
func (d Dir) Status(ctx context.Context, q Question) Status {
	s := d.tryLock(q.Bucket.IndexPlaces())
	if s.State == Running && !q.EvenIfRunning {
		return s
	}
	found, err := d.HasUnflushed(ctx, q.Days)
	if found {
		err = fmt.Errorf("the write-ahead log in %s has unflushed lines: start the store if it is stopped, let it "+
			"flush them (POST /flush?wait=true), and run this command again", d.WAL)
		q.Loki = nil // That start replays them.
	}
	for _, loki := range q.Loki {
		if unflushed := loki.Check(ctx, *q.Bucket); unflushed != nil {
			err, s.LokiWrote = errors.Join(err, unflushed), loki.LastWrite
		}
	}
	if err != nil {
		s.Unflushed = err.Error()
		if s.State == StoppedClean {
			s.State = StoppedWithLines
		}
	}
	return s
}

// HasUnflushed reports whether a replay of our own write-ahead log would restore lines of some days.
func (d Dir) HasUnflushed(ctx context.Context, days fsck.Days) (bool, error) {
	return ingester.HasUnflushed(ctx, d.WAL, func(from, through int64) bool {
		return days.Touch(model.ChunkRef{From: from, Through: through})
	})
}
