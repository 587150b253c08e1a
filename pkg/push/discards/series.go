package discards

import (
	"slices"
	"time"
)

const slotLength = 10 * time.Minute

// slot has the discards of at most slotLength.
type slot struct {
	Amount
	first time.Time
	last  time.Time
}

// series has the discards within Window, the oldest slot first.
type series struct {
	slots []slot
}

func (s *series) add(amount Amount, now time.Time) {
	if len(s.slots) == 0 || now.Sub(s.slots[len(s.slots)-1].first) >= slotLength {
		s.slots = slices.DeleteFunc(s.slots, func(s slot) bool { return now.Sub(s.last) >= Window })
		s.slots = append(s.slots, slot{first: now})
	}
	newest := &s.slots[len(s.slots)-1]
	newest.Add(amount)
	newest.last = now
}

// last returns the time of the last discard. The series must have one.
func (s *series) last() time.Time { return s.slots[len(s.slots)-1].last }

func (s *series) tally(now time.Time) Tally {
	t := Tally{Last: s.last()}
	for _, slot := range s.slots {
		age := now.Sub(slot.last)
		if age < Window {
			t.Add(slot.Amount)
		}
		if age < Recent {
			t.Recent.Add(slot.Amount)
		}
	}
	return t
}
