package membudget

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"
)

// The sentinels of Error.
var (
	// ErrTooLarge is wrapped by the error of a request that needs more than a single one may take: it would fail at any
	// time.
	ErrTooLarge = errors.New("the request needs too much memory")
	// ErrFull is wrapped by the error of a request that finds the memory taken by others: it may succeed later.
	ErrFull = errors.New("the memory for requests is exhausted")
)

// Error is returned to a request that exceeds the budget.
type Error struct {
	sentinel error
	// Limit is what one request may take, or with ErrFull all of them together, in bytes.
	Limit int64
}

// Error says what the bound is and what to do.
func (e *Error) Error() string {
	if errors.Is(e.sentinel, ErrFull) {
		return fmt.Sprintf("%s: other requests are using the %d MB that all requests share; try again later",
			e.sentinel, e.Limit>>20)
	}
	return fmt.Sprintf("%s: more than the %d MB allowed per request; query less data at a time, send smaller pushes, "+
		"or give the process more memory",
		e.sentinel, e.Limit>>20)
}

// Unwrap returns ErrTooLarge or ErrFull.
func (e *Error) Unwrap() error { return e.sentinel }

// Budget is the memory for all requests of a process. A nil one has no bound.
type Budget struct {
	// all bounds what the accounts hold together, one what a single account does.
	all, one int64
	used     atomic.Int64
	// first is held by the first of the requests that wait for memory. A channel serves its senders in order.
	first chan struct{}
	// waiting is the sum of line, for readers without the mutex.
	waiting atomic.Int64
	// lasting admits the requests that call TakeLasting.
	lasting *semaphore.Weighted

	mu sync.Mutex
	// line counts the waiting queries of each request.
	line map[*holdings]int
}

// New returns a budget of so many bytes for all requests, and for one of them.
func New(all, one int64) *Budget {
	b := &Budget{all: all, one: min(one, all), first: make(chan struct{}, 1), line: map[*holdings]int{}}
	b.lasting = semaphore.NewWeighted(b.lastingBound())
	return b
}

// Used returns how much the open accounts have taken.
func (b *Budget) Used() int64 {
	if b == nil {
		return 0
	}
	return b.used.Load()
}

// Limits returns the bounds for all requests and for one.
func (b *Budget) Limits() (all, one int64) { return b.all, b.one }

// block is the minimum that an account takes from its budget, and what it may hold in reserve.
const block = 256 << 10

// 1/reserveShare of the budget is reserved for small requests, which hold at most 1/smallShare of what one may take, so
// that large requests block only other large ones.
const (
	smallShare   = 16
	reserveShare = 4
)

// largeBound returns how much all accounts may hold after a large one has drawn.
func (b *Budget) largeBound() int64 { return max(b.one, b.all-b.all/reserveShare) }

// Account is what one request holds. It is safe for concurrent use. A nil one has no bound.
type Account struct {
	*holdings
	// attempt is set in the account that InTurn gives to an attempt. It shares the holdings of its request.
	attempt *attempt
}

// holdings are the counts of a request.
type holdings struct {
	budget *Budget
	// held is what the request has taken, drawn what was taken from the budget for it.
	held, drawn atomic.Int64
	// spare is the part of held that TakeSpare and LeaseHalf have taken.
	spare atomic.Int64
	// refused is what the request would have held when it last found no room.
	refused atomic.Int64
	// attempts counts the attempts of InTurn that run.
	attempts atomic.Int64
	// preferred is set by Prefer.
	preferred atomic.Bool

	mu     sync.Mutex
	closed bool
	// reserved is the sum of the reservations of running attempts. So much stays drawn, even if it is not held.
	reserved int64
}

// Open returns an empty account. The caller closes it.
func (b *Budget) Open() *Account {
	if b == nil {
		return nil
	}
	return &Account{holdings: &holdings{budget: b}}
}

// Prefer lets the request use the share of the budget that is reserved for small requests, whatever its size.
func (a *Account) Prefer() {
	if a != nil {
		a.preferred.Store(true)
	}
}

// Take takes n more bytes. If it fails, nothing was taken.
func (a *Account) Take(n int64) error {
	if a == nil || n <= 0 {
		return nil
	}
	held := a.held.Add(n)
	if held > a.drawn.Load() {
		if err := a.draw(held); err != nil {
			a.held.Add(-n)
			return err
		}
	}
	if a.attempt != nil && !a.attempt.taken.add(n) {
		a.held.Add(-n)
	}
	return nil
}

// TakeSpare takes n bytes for something optional, such as reading ahead, and reports whether it did. It leaves half of
// the request's limit and half of the budget to what is needed, and all to requests that wait. GiveSpare returns
// the bytes.
func (a *Account) TakeSpare(n int64) bool {
	if a == nil {
		return true
	}
	b, held := a.budget, a.held.Load()+n
	missing := held - a.drawn.Load()
	tight := b.waiting.Load() > 0 || b.used.Load()+missing > b.all/2
	if held > b.one/2 || (missing > 0 && tight) {
		return false
	}
	a.spare.Add(n) // Needed must not count the bytes, even for a moment.
	if a.Take(n) != nil {
		a.spare.Add(-n)
		return false
	}
	return true
}

// GiveSpare returns n bytes that TakeSpare has taken.
func (a *Account) GiveSpare(n int64) {
	if a != nil {
		a.Give(n)
		a.spare.Add(-n)
	}
}

// draw takes from the budget what is missing for held bytes, and a block if there is one.
func (a *Account) draw(held int64) error {
	b := a.budget
	if held > b.one {
		return &Error{sentinel: ErrTooLarge, Limit: b.one}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	missing := held - a.drawn.Load()
	if missing <= 0 || a.closed {
		return nil
	}
	bound := b.all
	if held > b.one/smallShare && !a.preferred.Load() {
		bound = b.largeBound()
		if a.attempt != nil && a.attempt.yields && b.waiting.Load() > 0 {
			bound = 0
		}
	}
	for _, n := range []int64{missing + block, missing} {
		if b.draw(n, bound) {
			a.drawn.Add(n)
			return nil
		}
	}
	a.refused.Store(held)
	return &Error{sentinel: ErrFull, Limit: b.all}
}

// draw takes n bytes unless the accounts would then hold more than bound. A refused amount is never counted, not even
// for a moment, in which other requests would be refused.
func (b *Budget) draw(n, bound int64) bool { return addWithin(&b.used, n, bound) }

// addWithin adds n to a sum unless that would exceed bound.
func addWithin(sum *atomic.Int64, n, bound int64) bool {
	for {
		used := sum.Load()
		if used+n > bound {
			return false
		}
		if sum.CompareAndSwap(used, used+n) {
			return true
		}
	}
}

// Give returns n bytes that were taken. What exceeds some blocks is returned to the budget at once.
func (a *Account) Give(n int64) {
	if a == nil || n <= 0 {
		return
	}
	if a.attempt != nil && !a.attempt.taken.add(-n) {
		return // The attempt has ended, and its bytes were settled then.
	}
	held := a.held.Add(-n)
	if a.drawn.Load()-held < 8*block {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.trimLocked(block)
}

// trimLocked returns to the budget what is neither held nor reserved, except for keep bytes.
func (a *Account) trimLocked(keep int64) {
	if spare := a.drawn.Load() - max(a.held.Load()+keep, a.reserved); spare > 0 && !a.closed {
		a.drawn.Add(-spare)
		a.budget.used.Add(-spare)
	}
}

// Limit returns the most that the request may take.
func (a *Account) Limit() int64 {
	if a == nil {
		return math.MaxInt64
	}
	return a.budget.one
}

// Held returns how much the request has taken.
func (a *Account) Held() int64 {
	if a == nil {
		return 0
	}
	return a.held.Load()
}

// Needed is Held without the bytes of TakeSpare and LeaseHalf, which are at most half of the limit. These depend on the
// speed of the bucket and on the member that is asked, so an answer must not depend on them.
func (a *Account) Needed() int64 {
	if a == nil {
		return 0
	}
	return a.held.Load() - a.spare.Load()
}

// Close returns all that the account has taken. What is drawn later is not counted.
func (a *Account) Close() {
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.closed {
		a.closed = true
		a.budget.used.Add(-a.drawn.Load())
	}
}

type accountKey struct{}

// With returns a context that carries the account of its request.
func With(ctx context.Context, a *Account) context.Context {
	if a == nil {
		return ctx
	}
	return context.WithValue(ctx, accountKey{}, a)
}

// Of returns the account of the context's request, nil if it has none.
func Of(ctx context.Context) *Account {
	a, _ := ctx.Value(accountKey{}).(*Account)
	return a
}

// Enter returns the context's account, or opens one of the budget for background work. The caller must call leave at
// the end.
func (b *Budget) Enter(ctx context.Context) (inner context.Context, a *Account, leave func()) {
	if a := Of(ctx); a != nil {
		return ctx, a, func() {}
	}
	a = b.Open()
	return With(ctx, a), a, a.Close
}

// Apart returns a context with another account of the same budget, for work whose results do not outlast end.
func Apart(ctx context.Context) (inner context.Context, end func()) {
	var apart *Account
	if a := Of(ctx); a != nil {
		apart = a.budget.Open()
	}
	return With(ctx, apart), apart.Close
}
