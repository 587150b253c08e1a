package blockplan

import (
	"context"
	"slices"
	"sync"
	"time"

	"logstore/internal/membudget"
)

const (
	// MaxAhead bounds the bytes that one run of a query fetches ahead. At 30 ms a request, that is 1 GB a second.
	MaxAhead = 32 << 20
	// SlowFetch is how long fetches must stall before more of them are started. Memory and local disks answer sooner,
	// and there more goroutines only cost CPU time.
	SlowFetch = 2 * time.Millisecond
)

// Window bounds the work that a query has begun and not yet consumed. Each unit of work has a Ticket.
//
// A few tickets are always admitted, which keeps the processors busy. Once the query has stalled on a fetch, the window
// is wide: it admits further tickets, up to a number of fetches in flight, as long as their bytes are within MaxAhead
// and the request's account has memory to spare. A ticket that fetches nothing counts only by its bytes, so the rare
// blocks that a query reads among thousands of chunks are in flight together.
//
// A consumer that needs the results in order calls Hurry for the next one. Otherwise later tickets could hold all the
// room that the next one waits for.
type Window struct {
	ctx    context.Context
	memory *membudget.Account
	// least tickets are always admitted, and most fetches may be in flight.
	least int
	most  int
	stop  func() bool

	mu      sync.Mutex
	changed sync.Cond
	// free counts the tickets that were admitted without spare memory, and spare the bytes of the others.
	free  int
	spare int64
	// fetching counts the fetches in flight, and entering those that still wait for memory.
	fetching int
	entering int
	// waiting has the tickets that wait for room, in the order in which they get spare memory.
	waiting []*Ticket
	wide    bool
	// watchdog widens the window if no ticket was admitted since its last call.
	watchdog *time.Timer
	admitted bool
}

// Ticket is the place of one unit of work in a Window. Its zero value is ready.
type Ticket struct {
	free     bool
	due      bool
	fetching bool
	spare    int64
}

// NewWindow returns a window that admits nothing after the context has ended. The caller must close it.
func NewWindow(ctx context.Context, memory *membudget.Account, least, most int) *Window {
	w := &Window{ctx: ctx, memory: memory, least: least, most: max(least, most)}
	w.changed.L = &w.mu
	w.stop = context.AfterFunc(ctx, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.changed.Broadcast()
	})
	return w
}

// Enter waits until there is room for a new ticket of so many bytes. If fetch is set, it counts as a fetch in flight
// until Fetched or Leave.
func (w *Window) Enter(t *Ticket, bytes int64, fetch bool) error {
	w.mu.Lock()
	defer w.mu.Unlock()

	if !fetch {
		return w.reserveLocked(t, bytes)
	}

	// This wait is outside of the line for memory, in which the fetches in flight may have to stand.
	for w.fetching+w.entering >= w.most && w.ctx.Err() == nil {
		w.changed.Wait()
	}
	w.entering++
	err := w.reserveLocked(t, bytes)
	w.entering--
	if err == nil {
		t.fetching = true
		w.fetching++
	}
	return err
}

// Grow waits until there is room for further bytes of a ticket.
func (w *Window) Grow(t *Ticket, bytes int64) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.reserveLocked(t, bytes)
}

func (w *Window) reserveLocked(t *Ticket, bytes int64) error {
	if w.admitLocked(t, bytes) {
		return w.ctx.Err()
	}

	w.waiting = append(w.waiting, t)
	for w.ctx.Err() == nil {
		w.watchLocked()
		w.changed.Wait()
		if w.admitLocked(t, bytes) {
			break
		}
	}
	w.waiting = slices.DeleteFunc(w.waiting, func(other *Ticket) bool { return other == t })
	w.changed.Broadcast() // The next ticket in line may fit, too.
	return w.ctx.Err()
}

func (w *Window) admitLocked(t *Ticket, bytes int64) bool {
	firstInLine := len(w.waiting) == 0 || w.waiting[0] == t
	switch {
	case t.free:
	case t.due || w.free < w.least:
		t.free = true
		w.free++
	case w.wide && firstInLine && w.spare+bytes <= MaxAhead && w.memory.TakeSpare(bytes):
		t.spare += bytes
		w.spare += bytes
	default:
		return false
	}
	w.admitted = true
	return true
}

// watchLocked starts the watchdog, unless it runs or the window cannot become wider.
func (w *Window) watchLocked() {
	if w.watchdog != nil || w.most == w.least {
		return
	}
	w.admitted = false
	w.watchdog = time.AfterFunc(SlowFetch, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		switch stalled := !w.admitted && w.fetching > 0; {
		case stalled:
			w.wide = true
			w.changed.Broadcast()
		case len(w.waiting) > 0:
			w.admitted = false
			w.watchdog.Reset(SlowFetch)
		default:
			w.watchdog = nil
		}
	})
}

// Fetched ends the fetch of a ticket. Its bytes count until Leave.
func (w *Window) Fetched(t *Ticket) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fetchedLocked(t)
}

func (w *Window) fetchedLocked(t *Ticket) {
	if !t.fetching {
		return
	}
	t.fetching = false
	if w.fetching--; w.fetching+w.entering == w.most-1 {
		w.changed.Broadcast()
	}
}

// Hurry admits all that a ticket asks for, because the consumer waits for its result.
func (w *Window) Hurry(t *Ticket) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if t.due = true; !t.free {
		w.changed.Broadcast()
	}
}

// Leave gives back the room of a ticket.
func (w *Window) Leave(t *Ticket) {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.fetchedLocked(t)
	if t.free {
		w.free--
	}
	if t.spare > 0 {
		w.spare -= t.spare
		w.memory.Give(t.spare)
	}
	*t = Ticket{}
	w.changed.Broadcast()
}

// Close gives back the memory of the tickets that have not left. No other method may be called during or after it.
func (w *Window) Close() {
	w.stop()
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.watchdog != nil {
		w.watchdog.Stop()
	}
	w.memory.Give(w.spare)
	w.spare = 0
}
