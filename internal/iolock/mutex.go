package iolock

import "sync"

// Mutex is a mutual exclusion lock that may be held during I/O. Its zero value is unlocked.
type Mutex struct {
	mu       sync.Mutex
	released sync.Cond
	held     bool
}

// Lock waits until the mutex is free, and takes it.
func (m *Mutex) Lock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.released.L == nil {
		m.released.L = &m.mu
	}
	for m.held {
		m.released.Wait()
	}
	m.held = true
}

// Unlock releases the mutex.
func (m *Mutex) Unlock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.held {
		panic("BUG: unlock of an unlocked iolock.Mutex")
	}
	m.held = false
	m.released.Signal()
}
