package bufpool

import (
	"sync"
	"unsafe"
)

// Pool has size classes of least << k bytes and, between them, half as much again: a buffer is at most about a third
// larger than needed. It is safe for concurrent use.
type Pool struct {
	least   int
	classes []sync.Pool
}

// New returns a pool with the given number of size classes, the smallest of least bytes.
func New(least, classes int) *Pool {
	return &Pool{least: least, classes: make([]sync.Pool, classes)}
}

// classOf returns the smallest size class of at least n bytes, and its size. The class is len(p.classes) if there is
// none.
func (p *Pool) classOf(n int) (class, size int) {
	size = p.least
	for class < len(p.classes) && size < n {
		class++
		size = p.least << (class / 2)
		if class%2 == 1 {
			size += size / 2
		}
	}
	return class, size
}

// Get returns an empty buffer with a capacity of at least n bytes, which the caller owns.
func (p *Pool) Get(n int) []byte {
	class, size := p.classOf(n)
	if class >= len(p.classes) {
		return make([]byte, 0, n+n/4)
	}
	if b, _ := p.classes[class].Get().(*byte); b != nil {
		return unsafe.Slice(b, size)[:0]
	}
	return make([]byte, 0, size)
}

// Put returns a buffer to the pool. The caller must not use it any longer. Buffers that are not of a size class are
// left to the garbage collector.
func (p *Pool) Put(b []byte) {
	if cap(b) == 0 {
		return
	}
	if class, size := p.classOf(cap(b)); class < len(p.classes) && size == cap(b) {
		p.classes[class].Put(unsafe.SliceData(b[:cap(b)]))
	}
}
