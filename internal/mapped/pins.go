package mapped

import (
	"slices"
	"sync"
)

// Pins are the segments that one query reads. They stay mapped until Release, even if their ring evicts them. So the
// query, and all that it decodes, may point into records without any further care.
//
// The zero value is ready, and safe for concurrent use. A nil *Pins pins nothing: its records are copies.
type Pins struct {
	mu       sync.Mutex
	segments []*Segment
	released bool
	// lent are the copies that Release overwrites. See poisons.
	lent [][]byte
}

// Keep returns a record of a segment in a form that is valid until Release. The caller has pinned the segment, and may
// unpin it afterwards. The result is a copy if the segment cannot be kept.
func (p *Pins) Keep(seg *Segment, record []byte) []byte {
	stays := seg.file == nil || p.add(seg)
	switch {
	case poisons && p != nil:
		return p.lend(record)
	case stays:
		return record
	}
	return slices.Clone(record)
}

// lend returns a copy of a record that Release overwrites.
func (p *Pins) lend(record []byte) []byte {
	record = slices.Clone(record)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lent = append(p.lent, record)
	return record
}

// add pins a segment unless p has pinned it already, and reports whether p now holds it.
func (p *Pins) add(seg *Segment) bool {
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if slices.Contains(p.segments, seg) {
		return true
	}
	if p.released || seg.ring.overdrawn() {
		return false
	}
	seg.pin()
	p.segments = append(p.segments, seg)
	return true
}

// Release unpins all segments. Every goroutine that reads their records must have ended, and no result may point into
// a record.
func (p *Pins) Release() {
	p.mu.Lock()
	segments := p.segments
	for _, record := range p.lent {
		clear(record)
	}
	p.segments, p.lent, p.released = nil, nil, true
	p.mu.Unlock()

	for _, seg := range segments {
		seg.Unpin()
	}
}
