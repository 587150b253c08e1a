//go:build linux

package model

import (
	"slices"
	"time"

	"logstore/internal/bytesize"
)

// Expiry has the settings by which lines expire.
type Expiry struct {
	// Retention is retention_period, and RetentionOfA the period of the streams {app="a"}; 0 keeps all lines.
	Retention      time.Duration
	RetentionOfA   time.Duration
	MaxBytes       string
	MaxDiskPercent int
}

// retention returns the retention period of a line, 0 if it has none.
func (e *Expiry) retention(l *line) time.Duration {
	if period, ok := labelledPeriods[l.Stream.Get(retentionLabel)]; ok {
		return period
	}
	if e.RetentionOfA > 0 && l.Stream.Get("app") == "a" {
		return e.RetentionOfA
	}
	return e.Retention
}

// term is the time during which processes run with one Expiry. Terms overlap during a rolling restart.
type term struct {
	Expiry
	// began is the start of the first process, and ended is the end of the last one. Both are zero until then.
	began time.Time
	ended time.Time
	// running is the number of processes.
	running int
	// seen is a time at which the compactor had surely finished a pass with these settings, or zero.
	seen time.Time
}

func (t *term) processStarts() {
	if t.running++; t.began.IsZero() {
		t.began = time.Now()
	}
}

func (t *term) processEnds() {
	t.running--
	t.ended = time.Now()
}

// lastsUntil reports whether a process of the term has run at a certain time, or later.
func (t *term) lastsUntil(at time.Time) bool {
	if t.running > 0 {
		return !time.Now().Before(at)
	}
	return !t.ended.Before(at)
}

func (o *oracle) currentTerm() *term { return o.terms[len(o.terms)-1] }

// hadMaxBytes reports whether logstore.max_bytes has been set at any time.
func (o *oracle) hadMaxBytes() bool {
	return slices.ContainsFunc(o.terms, func(t *term) bool { return t.MaxBytes != "" })
}

func (o *oracle) selectsByAge(e *Expiry, l *line) bool {
	period := e.retention(l)
	return period > 0 && time.Since(time.Unix(0, l.Timestamp)) > period
}

// selectsBySize reports whether a size bound may select a line. A bound concerns only past days in a directory.
func (o *oracle) selectsBySize(e *Expiry, l *line) bool {
	limit, _ := bytesize.Parse(e.MaxBytes)
	tooLarge := e.MaxBytes != "" && o.bytesWritten.Load() > int64(limit)
	tooFull := e.MaxDiskPercent > 0 && o.diskWasFull
	at := time.Unix(0, l.Timestamp)
	// A chunk that crosses midnight is in the store of its first day.
	onDisk := o.cfg.storeAt(at) == storeDirectory || o.cfg.storeAt(at.Add(-day)) == storeDirectory
	return (tooLarge || tooFull) && onDisk && at.Before(time.Now().Truncate(day))
}

// mayExpire reports whether a line may be absent because of the retention or a size bound.
func (o *oracle) mayExpire(l *line) bool {
	return !o.expiryOf(l).IsZero()
}

// expiryOf returns the earliest time at which a line may have expired, or zero.
//
// An expiry needs settings which have selected the line for the whole of Config.ShortenAfter. Only a process with such
// settings removes the chunk, after the delete delay. Settings that keep the line start the wait anew, and undo the
// expiry of a chunk that is still there. They do both only if the compactor has surely seen them, because another term
// may have followed before the next pass.
func (o *oracle) expiryOf(l *line) (expired time.Time) {
	removed := false // It is set once the chunk may be gone.
	// selectedSince is the beginning of the wait.
	var selectedSince time.Time
	for _, t := range o.terms[l.firstTerm:] {
		bySize := o.selectsBySize(&t.Expiry, l)
		switch {
		case t.began.IsZero():
		case bySize || o.selectsByAge(&t.Expiry, l):
			if selectedSince.IsZero() {
				selectedSince = t.began
			}
			due := latest(selectedSince.Add(o.cfg.ShortenAfter), t.began, l.created)
			if expired.IsZero() && t.lastsUntil(due) {
				expired = due
			}
			// A chunk may be removed before the delete delay, to make room for pushes.
			early := bySize && o.diskWasFull
			if !expired.IsZero() && (early || t.lastsUntil(expired.Add(o.cfg.deleteDelay()))) {
				removed = true
			}
		case !t.seen.IsZero():
			selectedSince = time.Time{}
			if !removed {
				expired = time.Time{}
			}
		}
	}
	return expired
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }
