package deliveries

import (
	"context"
	"slices"
	"time"
)

// A member that was pointed at the bucket of another installation lacks all its lines there, and that installation
// must not warn of them. So a member is only a visitor of a bucket until it has once found all its lines there, or has
// run with the bucket for visitTime. The strays of a visitor cause no warning by being in the bucket: the peers of the
// visitor learn of them by asking it. They are in the bucket all the same, for logstore reclaim.

const (
	visitTime = time.Hour
	// maxFamiliar bounds the names of buckets that a disk remembers.
	maxFamiliar = 16
)

// IsVisitor reports whether the bucket of the notes may belong to another installation.
func (t *Tracker) IsVisitor() bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.isVisitorLocked()
}

func (t *Tracker) isVisitorLocked() bool {
	return !slices.Contains(t.familiar, t.deps.Stores.Notes.Name()) && time.Since(t.started) < visitTime
}

// noteFamiliar remembers the bucket of the notes if the disk has no stray.
func (t *Tracker) noteFamiliar() {
	name := t.deps.Stores.Notes.Name()
	t.mu.Lock()
	defer t.mu.Unlock()
	inDoubt := slices.ContainsFunc(t.own, func(e *entry) bool { return !e.judged || e.in == "" })
	if !inDoubt && !slices.Contains(t.familiar, name) {
		t.familiar = append(t.familiar[max(0, len(t.familiar)+1-maxFamiliar):], name)
		t.changed = true
	}
}

// announceEnded makes the peers of a visitor find the lines that were reclaimed, before it stops to warn them.
func (t *Tracker) announceEnded(ctx context.Context) {
	t.mu.Lock()
	announced := t.ended
	t.mu.Unlock()
	if len(announced) == 0 || t.deps.Announce(ctx) != nil {
		return
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	// A concurrent call may have removed some of these strays already.
	t.ended = slices.DeleteFunc(slices.Clone(t.ended), func(s *Stray) bool { return slices.Contains(announced, s) })
	t.collectLocked()
}
