package iolock

import "sync"

// Mutex is a mutual exclusion lock that may be held during I/O. Callers get it in the order of their arrival, so a
// loop that always has more work cannot keep another caller waiting. Its zero value is unlocked.
type Mutex struct {
	mu       sync.Mutex
	released sync.Cond
	// next is the ticket of the next caller, and serving the ticket that may hold the mutex.
	next    uint64
	serving uint64
}

// Lock waits until the mutex is free, and takes it.
func (m *Mutex) Lock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.released.L == nil {
		m.released.L = &m.mu
	}
	ticket := m.next
	m.next++
	for m.serving != ticket {
		m.released.Wait()
	}
}

// Unlock releases the mutex.
func (m *Mutex) Unlock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.serving == m.next {
		panic("BUG: unlock of an unlocked iolock.Mutex")
	}
	m.serving++
	m.released.Broadcast()
}
