package skipindex

// keySet is a set of hashes, with open addressing. Its buffer is reused.
type keySet struct {
	slots []uint64
	count int
	// old has the slots while the set grows.
	old []uint64
}

const (
	firstSlots = 1 << 10
	keptSlots  = 1 << 18
)

// reset empties the set. It keeps as many slots as the last use needed.
func (s *keySet) reset() {
	n := max(firstSlots, min(len(s.slots), keptSlots))
	for n > firstSlots && n > 8*s.count {
		n /= 2
	}
	if cap(s.slots) < n || cap(s.slots) > keptSlots {
		s.slots = make([]uint64, n)
		s.old = nil
	}
	s.slots, s.count = s.slots[:n], 0
	clear(s.slots)
}

// add adds a key, and reports whether it is new. The key 0 is always new.
func (s *keySet) add(key uint64) bool {
	mask := uint64(len(s.slots) - 1)
	at := key & mask
	for ; s.slots[at] != 0; at = (at + 1) & mask {
		if s.slots[at] == key {
			return false
		}
	}
	s.slots[at] = key
	if s.count++; 2*s.count > len(s.slots) {
		s.grow()
	}
	return true
}

// has reports whether the set has a key, which must not be 0.
func (s *keySet) has(key uint64) bool {
	mask := uint64(len(s.slots) - 1)
	at := key & mask
	for s.slots[at] != 0 && s.slots[at] != key {
		at = (at + 1) & mask
	}
	return s.slots[at] != 0
}

func (s *keySet) grow() {
	s.old = append(s.old[:0], s.slots...)
	s.slots, s.count = append(s.slots[:0], make([]uint64, 2*len(s.old))...), 0
	for _, key := range s.old {
		if key != 0 {
			s.add(key)
		}
	}
}
