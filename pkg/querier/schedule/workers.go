package schedule

import (
	"cmp"
	"context"
	"slices"
	"sort"
	"sync"
	"time"
)

// stealAfter is how long a part waits for its home before an idle member may take it. That member lacks the part's
// chunks in its caches, so stealing pays only if the home is much slower or has much more to do.
const stealAfter = 500 * time.Millisecond

// Workers are the members that run the parts of one query. Each runs one part at a time. One that fails is removed. If
// none is left, this process runs the parts.
type Workers struct {
	// choices has all members for each slot of the placement, the first choice first.
	choices [][]string
	// self is the name of this process, which need not be among the members.
	self string

	mu      sync.Mutex
	busy    map[string]bool
	failed  map[string]bool
	waiting []*waitingPart
}

// waitingPart is a part that no member has taken.
type waitingPart struct {
	choices []string
	// start is the beginning of the part's time range.
	start int64
	// overdue is set when the part has waited for stealAfter.
	overdue bool
	taken   chan string
}

func newWorkers(self string, p *placement) *Workers {
	return &Workers{
		choices: p.choices,
		self:    self,
		busy:    map[string]bool{},
		failed:  map[string]bool{},
	}
}

// Slots returns the number of slots of the placement, a power of two. Take accepts any slot, modulo this number.
func (s *Workers) Slots() int { return len(s.choices) }

// Take returns a member for a part with a slot, when one is free. It must be given back or dropped. Parts with an
// earlier start go first, so that the shards of a run finish together, and an interrupted query can cache that run.
func (s *Workers) Take(ctx context.Context, slot uint64, start int64) (member string, err error) {
	patience := time.NewTimer(stealAfter)
	defer patience.Stop()
	return s.wait(ctx, &waitingPart{choices: s.choices[slot%uint64(len(s.choices))], start: start}, patience.C)
}

// TakeHolder is Take for the part of a share. Nobody steals it, because a thief would have to copy its lines. If the
// holder has failed, or is "", this process runs the part.
func (s *Workers) TakeHolder(ctx context.Context, holder string) (member string, err error) {
	return s.wait(ctx, &waitingPart{choices: []string{cmp.Or(holder, s.self), s.self}}, nil)
}

// wait returns the first of the choices that has not failed, when it is free. Once patience ends, any of them will do.
func (s *Workers) wait(ctx context.Context, w *waitingPart, patience <-chan time.Time) (member string, err error) {
	w.taken = make(chan string, 1)
	s.update(func() {
		behind := sort.Search(len(s.waiting), func(i int) bool { return s.waiting[i].start > w.start })
		s.waiting = slices.Insert(s.waiting, behind, w)
	})
	for {
		select {
		case member = <-w.taken:
			return member, nil
		case <-patience:
			s.update(func() { w.overdue = true })
		case <-ctx.Done():
			s.update(func() {
				if i := slices.Index(s.waiting, w); i >= 0 {
					s.waiting = slices.Delete(s.waiting, i, i+1)
				} else {
					delete(s.busy, <-w.taken)
				}
			})
			return "", ctx.Err()
		}
	}
}

// Give has a member take the next part.
func (s *Workers) Give(member string) { s.update(func() { delete(s.busy, member) }) }

// Drop removes a member that has failed or refused a part.
func (s *Workers) Drop(member string) {
	s.update(func() {
		delete(s.busy, member)
		s.failed[member] = true
	})
}

// update changes the state, and then gives waiting parts to free members: first to their homes, then to thieves.
func (s *Workers) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	for _, steal := range []bool{false, true} {
		s.waiting = slices.DeleteFunc(s.waiting, func(w *waitingPart) bool {
			if steal && !w.overdue {
				return false
			}
			member, ok := s.chooseLocked(w, steal)
			if ok {
				s.busy[member] = true
				w.taken <- member
			}
			return ok
		})
	}
}

// chooseLocked returns the first choice of a part that has not failed, if it is free. With steal it returns the first
// free one.
func (s *Workers) chooseLocked(w *waitingPart, steal bool) (member string, ok bool) {
	if !slices.ContainsFunc(w.choices, func(m string) bool { return !s.failed[m] }) {
		return s.self, !s.busy[s.self]
	}
	for _, m := range w.choices {
		if !s.failed[m] && (!steal || !s.busy[m]) {
			return m, !s.busy[m]
		}
	}
	return "", false
}
