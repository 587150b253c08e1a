package logfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"logstore/internal/backoff"
)

// turnSize is the number of entries that a file gives before it is the turn of the next file.
const turnSize = 1000

// Read passes the entries that are there to take, until take returns false for an entry. The next call passes that
// entry again. Read reports whether more entries may be there at once.
func (f *Follower) Read(take func(log string, e Entry) bool) (more bool) {
	var logs []string
	due := map[string][]*followed{}
	for _, t := range f.files {
		if t.isDue() {
			if due[t.Log] == nil {
				logs = append(logs, t.Log)
			}
			due[t.Log] = append(due[t.Log], t)
		}
	}
	for range logs {
		f.lastTurn = (f.lastTurn + 1) % len(logs)
		// A log is read in the order of its files, since lines without a time are dated as they are read.
		for _, t := range due[logs[f.lastTurn]] {
			result := f.turn(t, take)
			f.keepBudget(t)
			if result == refused {
				return true
			} else if result == unfinished {
				more = true
				break
			}
		}
	}
	return more
}

// isDue reports whether a file may have an entry to give.
func (t *followed) isDue() bool {
	readable := t.listed || t.file != nil || t.reader != nil
	return readable && !t.Drained && !t.Skipped && t.Content.Size > 0 && (!t.caughtUp || t.hasEnded()) &&
		!time.Now().Before(t.retry)
}

// hasEnded reports whether the end of the content is the end of its last line, with or without a line feed.
func (t *followed) hasEnded() bool {
	idle := time.Since(t.changed)
	return t.Content.Packed && idle >= quietTime || (t.superseded || !t.listed) && idle >= settleTime
}

// turnResult says why the turn of a file has ended.
type turnResult int

const (
	// exhausted means that the file has no complete entry for now.
	exhausted turnResult = iota
	unfinished
	refused
)

func (f *Follower) turn(t *followed, take func(string, Entry) bool) turnResult {
	if t.listed && t.file == nil {
		if err := f.reopen(t); err != nil || !f.observe(t) {
			return f.fail(t, err)
		}
	}
	if t.reader == nil {
		var err error
		if t.reader, err = f.resume(t); err != nil {
			return f.fail(t, err)
		}
	}
	r, before := t.reader, t.End
	defer func() {
		if t.End > before {
			f.cfg.Guessed(t.Log, r.Guesses())
		}
	}()
	for range turnSize {
		e, err := r.peek()
		switch {
		case errors.Is(err, errStarved):
			return t.starved()
		case errors.Is(err, io.EOF):
			t.closeReader()
			t.Drained = r.position >= t.Content.Size && !r.replaced
			t.caughtUp, t.failures = t.Drained, 0
			return exhausted
		case err != nil:
			return f.fail(t, err)
		case !t.covers(&e) && !take(t.Log, e):
			return refused
		}
		r.advance(&t.Position)
	}
	return unfinished
}

// starved ends the turn of a file whose reader has consumed all bytes.
func (t *followed) starved() turnResult {
	r := t.reader
	if r.replaced {
		t.closeReader() // The next reader resumes in the copy.
		return unfinished
	}
	t.caughtUp = r.pending.Text == nil
	t.Drained = r.plain && t.Offset >= t.Content.Size
	// The format of a young file is detected again when there is more to go by.
	if t.file != nil && (t.End == 0 || t.Content.Size < 4<<10 || r.sampled < min(sampleSize, t.Content.Size/2)) {
		t.closeReader()
	}
	return exhausted
}

// fail tells the first of a series of errors, and sets the time of the next attempt.
func (f *Follower) fail(t *followed, err error) turnResult {
	t.closeReader()
	switch {
	case err == nil || errors.Is(err, errMoved): // The next scan finds the content.
		return exhausted
	case !t.asLines && (errors.Is(err, errNoObject) || errors.As(err, new(*json.SyntaxError))):
		t.asLines = true
		f.cfg.Problem(fmt.Errorf("%s: %w; the rest is read line by line", t.Path, err))
		return unfinished
	case t.failures == 0:
		f.tell(fmt.Errorf("cannot read %s: %w", t.Path, err), time.Hour)
	}
	t.retry = time.Now().Add(backoff.Exponential(settleTime, time.Hour, t.failures))
	t.failures++
	return exhausted
}

func (t *followed) closeReader() {
	if t.reader != nil {
		t.reader.stop()
		t.reader = nil
	}
}
