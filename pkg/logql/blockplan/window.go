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
// Large amounts of memory go to the tickets in their order, because a consumer that needs the results in order cannot
// give back the room of a later ticket. For the same reason it calls Hurry for the ticket that it waits for.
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
	// unsized has the tickets of EnterUnsized that have not grown yet, in their order. growing of them wait for room.
	unsized []*Ticket
	growing int
	// waiting counts all calls that wait for room.
	waiting int
	wide    bool
	// watchdog widens the window if no ticket was admitted since its last call.
	watchdog *time.Timer
	admitted bool
}

// Ticket is the place of one unit of work in a Window. Its zero value is ready.
type Ticket struct {
	free     bool
	due      bool
	unsized  bool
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
	return w.enterLocked(t, bytes, fetch)
}

// EnterUnsized is Enter for a fetch that first has to load its skip index, and then calls Grow.
func (w *Window) EnterUnsized(t *Ticket, bytes int64) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.enterLocked(t, bytes, true); err != nil {
		return err
	}
	t.unsized = true
	w.unsized = append(w.unsized, t)
	return nil
}

func (w *Window) enterLocked(t *Ticket, bytes int64, fetch bool) error {
	if !fetch {
		return w.reserveLocked(t, bytes)
	}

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

// Grow waits until there is room for the rest of the bytes of an unsized ticket.
func (w *Window) Grow(t *Ticket, bytes int64) error {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.growing++
	err := w.reserveLocked(t, bytes)
	w.growing--
	w.sizedLocked(t)
	return err
}

// sizedLocked lets the tickets behind an unsized one have their turn.
func (w *Window) sizedLocked(t *Ticket) {
	if !t.unsized {
		return
	}
	t.unsized = false
	i := slices.Index(w.unsized, t)
	w.unsized = slices.Delete(w.unsized, i, i+1)
	if w.wide && w.waiting > 0 {
		w.changed.Broadcast()
	}
}

func (w *Window) reserveLocked(t *Ticket, bytes int64) error {
	for w.ctx.Err() == nil && !w.admitLocked(t, bytes) {
		w.watchLocked()
		w.waiting++
		w.changed.Wait()
		w.waiting--
	}
	return w.ctx.Err()
}

func (w *Window) admitLocked(t *Ticket, bytes int64) bool {
	inTurn := len(w.unsized) == 0 || w.unsized[0] == t
	overtakes := !inTurn && w.growing > 0
	// If all fetches in flight were this small, they would fit together.
	small := bytes <= MaxAhead/int64(w.most)

	switch {
	case t.free:
	case t.due, w.free < w.least && !overtakes:
		t.free = true
		w.free++
	case w.wide && (inTurn || small) && w.spare+bytes <= MaxAhead && w.memory.TakeSpare(bytes):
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
		case w.waiting > 0:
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
	w.sizedLocked(t)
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
		w.memory.GiveSpare(t.spare)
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
	w.memory.GiveSpare(w.spare)
	w.spare = 0
}
