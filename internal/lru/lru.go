package lru

import "iter"

// Cache stores values by their keys. It is not safe for concurrent use: its owner has a lock, which also guards what
// else belongs to the values.
type Cache[K comparable, V any] struct {
	limit, bytes int64
	entries      map[K]*entry[K, V]
	// ends is before the first and after the last entry of the order: next is the most recently used one, prev the
	// least recently used one.
	ends entry[K, V]
}

type entry[K comparable, V any] struct {
	key        K
	value      V
	bytes      int64
	next, prev *entry[K, V]
}

// New returns an empty cache for values of limit bytes together.
func New[K comparable, V any](limit int64) *Cache[K, V] {
	c := &Cache[K, V]{limit: limit, entries: map[K]*entry[K, V]{}}
	c.ends.next, c.ends.prev = &c.ends, &c.ends
	return c
}

// Len returns how many values there are.
func (c *Cache[K, V]) Len() int { return len(c.entries) }

// Bytes returns the size of all values.
func (c *Cache[K, V]) Bytes() int64 { return c.bytes }

// Get returns a value, and makes it the most recently used one.
func (c *Cache[K, V]) Get(key K) (value V, ok bool) {
	e := c.entries[key]
	if e == nil {
		return value, false
	}
	if c.ends.next != e {
		e.unlink()
		c.link(e)
	}
	return e.value, true
}

// Put stores a value in place of the one that the key had. It returns how many values were evicted; one larger than
// the cache is evicted, too.
func (c *Cache[K, V]) Put(key K, value V, bytes int64) (evicted int) {
	c.Remove(key)
	e := &entry[K, V]{key: key, value: value, bytes: bytes}
	c.entries[key] = e
	c.link(e)
	c.bytes += bytes
	for ; c.bytes > c.limit && c.RemoveOldest(); evicted++ {
	}
	return evicted
}

// Remove removes the value of a key, if it has one.
func (c *Cache[K, V]) Remove(key K) {
	if e := c.entries[key]; e != nil {
		e.unlink()
		delete(c.entries, key)
		c.bytes -= e.bytes
	}
}

// RemoveOldest removes the least recently used value. It returns false if there is none.
func (c *Cache[K, V]) RemoveOldest() bool {
	if len(c.entries) == 0 {
		return false
	}
	c.Remove(c.ends.prev.key)
	return true
}

// Oldest returns the least recently used value, and does not change the order.
func (c *Cache[K, V]) Oldest() (key K, value V, ok bool) {
	if len(c.entries) == 0 {
		return key, value, false
	}
	return c.ends.prev.key, c.ends.prev.value, true
}

// All returns the keys and values in no order. Remove may be called during the iteration.
func (c *Cache[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		for key, e := range c.entries {
			if !yield(key, e.value) {
				return
			}
		}
	}
}

// link makes an entry the most recently used one.
func (c *Cache[K, V]) link(e *entry[K, V]) {
	e.prev, e.next = &c.ends, c.ends.next
	e.prev.next, e.next.prev = e, e
}

func (e *entry[K, V]) unlink() { e.prev.next, e.next.prev = e.next, e.prev }
