package wal

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"syscall"
)

// smallGroup is the size up to which the records of a group are copied together for one write; larger ones are written
// by one call each, since the call costs less than the copy.
const smallGroup = 256 << 10

// waiter is a record that an appender waits for. The lock guards it until it is in a group, and after it is done.
type waiter struct {
	record []byte
	// wanted is the segment that it must be written to, or AnySegment.
	wanted uint64
	at     Position
	err    error
	done   bool
}

// Position is the segment and the file offset of a record.
type Position struct {
	Segment uint64
	Offset  int64
}

// Append writes one record, whose payload is record[HeaderSize:]; the log fills in the header before it. It returns the
// position of the record when it is as durable as the configuration requires. The log keeps no reference to the slice.
//
// If seg is not AnySegment, the record is written only to that segment. If another one is current by now, Append
// returns it with ErrRotated.
func (l *Log) Append(record []byte, seg uint64) (Position, error) {
	if len(record) > HeaderSize+MaxRecord {
		return Position{}, ErrTooLarge
	}
	if len(record) <= HeaderSize {
		panic("BUG: empty record for the write-ahead log")
	}
	sealPayload(record)
	w := &waiter{record: record, wanted: seg}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return Position{}, ErrClosed
	}
	l.queue = append(l.queue, w)
	for !w.done {
		if l.busy {
			l.idle.Wait()
			continue
		}
		l.leadLocked()
	}
	return w.at, w.err
}

// leadLocked is the group commit: the calling appender becomes the leader and writes the queued records, up to the end
// of a segment. The lock is released during the write.
func (l *Log) leadLocked() {
	l.busy = true
	l.mu.Unlock()
	// Let runnable appenders join the group. That costs less than a write of their own, and nothing if there are none.
	runtime.Gosched()
	l.leaveLostFile()
	l.mu.Lock()
	if group := l.groupLocked(); len(group) > 0 {
		l.mu.Unlock()
		err := l.writeGroup(group)
		if errors.Is(err, ErrNoSpace) && l.cfg.MakeRoom != nil && l.cfg.MakeRoom(l.cfg.Dir) && l.canRepeat(group) {
			err = l.writeGroup(group)
		}
		if err == nil {
			l.grow()
		}
		l.mu.Lock()
		l.finishLocked(group, err)
	}
	l.busy = false
	l.idle.Broadcast()
}

// grow records the new end of the segment that the leader has written, before the records are acknowledged.
func (l *Log) grow() {
	l.mu.Lock()
	l.segments[len(l.segments)-1].size = l.fileEnd
	l.mu.Unlock()
	l.cfg.Identity.advance()
}

// canRepeat reports whether the positions of a group are still valid after its write has failed. They are not if the
// segment had to be given up. Only the leader calls it.
func (l *Log) canRepeat(group []*waiter) bool {
	return l.file != nil || l.fileSeg != group[0].at.Segment
}

// groupLocked dequeues records and assigns their positions, up to the first that needs another segment.
func (l *Log) groupLocked() (group []*waiter) {
	end := max(l.currentLocked(), segmentHeaderSize)
	for k, w := range l.queue {
		size := int64(len(w.record))
		if end > segmentHeaderSize && end+size > l.cfg.SegmentSize {
			if len(group) > 0 {
				l.queue = l.queue[k:]
				return group
			}
			l.next, end = l.next+1, segmentHeaderSize
		}
		w.at = Position{l.next, end}
		if w.wanted != AnySegment && w.wanted != l.next {
			w.err, w.done = ErrRotated, true
			continue
		}
		group = append(group, w)
		end += size
	}
	l.queue = nil
	return group
}

// finishLocked sets the results that the appenders of a group return.
func (l *Log) finishLocked(group []*waiter, err error) {
	l.stats.Writes++
	if errors.Is(err, ErrNoSpace) {
		l.stats.NoSpace++
	}
	for _, w := range group {
		w.err, w.done = err, true
		if err == nil {
			l.stats.Records++
			l.stats.Bytes += int64(len(w.record))
		}
	}
}

// writeGroup writes the records to the file of their segment, all of them or none. Only the leader calls it.
func (l *Log) writeGroup(group []*waiter) error {
	at := group[0].at
	if l.file == nil || l.fileSeg != at.Segment {
		if err := l.begin(at.Segment); err != nil {
			return l.failure(at.Segment, err)
		}
	}
	err := l.writeRecords(group)
	switch {
	case err != nil, !l.syncs():
	case l.mayDelaySync():
		l.syncLater(at.Segment)
	default:
		err = l.file.Sync()
	}
	if err == nil {
		last := group[len(group)-1]
		l.fileEnd = last.at.Offset + int64(len(last.record))
		return nil
	}
	if cut := l.file.Truncate(at.Offset); cut != nil {
		// The rest of the file is undefined, so the next record begins a new segment.
		err = errors.Join(err, fmt.Errorf("cannot roll back a failed write: %w", cut))
		_ = l.file.Close()
		l.file = nil
		l.mu.Lock()
		l.next = max(l.next, at.Segment+1)
		l.mu.Unlock()
	}
	return l.failure(at.Segment, err)
}

// syncs reports whether commits are synced, at once or after a delay. Only the leader calls it.
func (l *Log) syncs() bool { return l.cfg.Sync || l.sealed }

func (l *Log) writeRecords(group []*waiter) error {
	for len(group) > 0 {
		n, size := 0, 0
		for n < len(group) && (n == 0 || size+len(group[n].record) <= smallGroup) {
			sealHeader(group[n].record, l.salt)
			size += len(group[n].record)
			n++
		}
		data := group[0].record
		if n > 1 {
			l.group = l.group[:0]
			for _, w := range group[:n] {
				l.group = append(l.group, w.record...)
			}
			data = l.group
		}
		if _, err := l.file.WriteAt(data, group[0].at.Offset); err != nil {
			return err
		}
		group = group[n:]
	}
	return nil
}

// begin closes the current segment and creates the next. If the header cannot be written, the next attempt creates the
// segment again.
func (l *Log) begin(seg uint64) error {
	if l.file != nil {
		file := l.file
		l.file = nil
		if err := file.Close(); err != nil {
			return err
		}
	}
	name := segmentName(l.cfg.Dir, seg)
	file, err := l.fs.Create(name)
	if isAbsent(err) {
		if err = l.fs.MkdirAll(l.cfg.Dir); err == nil {
			file, err = l.fs.Create(name)
		}
	}
	if err != nil {
		return err
	}
	salt := rand.Uint32N(1<<32-1) + 1
	_, err = file.WriteAt(encodeSegmentHeader(seg, salt), 0)
	if err == nil && l.syncs() {
		// Without it, a power failure can lose the directory entry, and so the whole file.
		err = l.fs.SyncDir(l.cfg.Dir)
	}
	if err != nil {
		return errors.Join(err, file.Close(), l.fs.Remove(name))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.file, l.fileSeg, l.fileEnd, l.salt = file, seg, segmentHeaderSize, salt
	l.segments = append(l.segments, segment{number: seg, size: segmentHeaderSize})
	return nil
}

// failure wraps an error of a write.
func (l *Log) failure(seg uint64, err error) error {
	name := segmentName(l.cfg.Dir, seg)
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return fmt.Errorf("cannot write %s: %w: %w", name, ErrNoSpace, err)
	}
	return fmt.Errorf("cannot write %s: %w", name, err)
}
