package ingestrules

import "sync"

// collisionGeneration is the number of keys in a generation. An entry takes two keys, or three if it is moved.
const collisionGeneration = 1 << 16

// collisions keeps apart the entries that differed only in what was masked. Of entries with the same stream, timestamp,
// line and metadata the store keeps one, so each further entry is moved to the next free nanosecond. A retry gets the
// same timestamp as before, and stays a duplicate.
//
// A hash of the secret in the entry would need no state, but whoever reads the entry could then try out secrets. So the
// member remembers the hashes of its last masked entries, only in memory.
type collisions struct {
	mu sync.Mutex
	// recent and older are two generations of two kinds of keys. The key of a pushed entry has the entry's offset. The
	// key of a masked entry says that its timestamp is taken, and has the next offset to try.
	recent map[uint64]int64
	older  map[uint64]int64
}

func newCollisions() *collisions { return &collisions{recent: map[uint64]int64{}} }

// offset returns the nanoseconds to add to the timestamp of an entry, given its hashes before and after the masks.
func (c *collisions) offset(timestamp int64, pushed, masked uint64) int64 {
	maskedKey := func(offset int64) uint64 { return mix(masked, uint64(timestamp+offset)) }
	pushedKey := ^mix(pushed, uint64(timestamp))
	c.mu.Lock()
	defer c.mu.Unlock()
	if offset, retried := c.getLocked(pushedKey); retried {
		return offset
	}
	var offset int64
	for step, taken := c.getLocked(maskedKey(0)); taken; step, taken = c.getLocked(maskedKey(offset)) {
		offset += step
	}
	// Equal OTLP records take long runs of nanoseconds. Path compression spares the next entry the same walk.
	for at := int64(0); at < offset; {
		step, _ := c.getLocked(maskedKey(at))
		c.recent[maskedKey(at)] = offset + 1 - at
		at += step
	}
	if len(c.recent) >= collisionGeneration {
		c.older, c.recent = c.recent, make(map[uint64]int64, collisionGeneration)
	}
	c.recent[pushedKey] = offset
	c.recent[maskedKey(0)] = offset + 1
	if offset > 0 {
		c.recent[maskedKey(offset)] = 1
	}
	return offset
}

func (c *collisions) getLocked(key uint64) (int64, bool) {
	if value, ok := c.recent[key]; ok {
		return value, true
	}
	value, ok := c.older[key]
	return value, ok
}
