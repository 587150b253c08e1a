package querier

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

var (
	// ErrQueued is returned when a query waited for its turn until its time was over.
	ErrQueued = errors.New("too many queries are running: the query waited for its turn until its time was over")
	// ErrOutstanding is returned when more queries of a tenant wait than may.
	ErrOutstanding = errors.New("too many outstanding requests")
)

// errWaited is wrapped by the error of a run whose time was over while it waited.
var errWaited = errors.New("no turn in time")

// queue limits the concurrent runs of the process, with fair queuing between tenants: the one that has used the least
// time so far is next, so that a tenant with many queries delays only itself. Waiting is the rule and not an error.
//
// A run keeps its slot to its end, so slow runs of one tenant could take all slots for minutes. While all runs are older
// than longRun, a tenant that runs nothing may therefore start one run beyond the slots, up to twice their number.
type queue struct {
	slots int
	// maxWaiting bounds the queries of one tenant that wait; zero means no bound.
	maxWaiting int
	metrics    *metrics

	mu sync.Mutex
	// running has the times at which the runs began, ascending.
	running []time.Time
	tenants map[string]*tenantQueue
	// aged calls dispatchLocked when the youngest run has become a long one.
	aged *time.Timer
}

// tenantQueue is a tenant that waits or runs. It is removed when it does neither, and starts again at the level of the
// others.
type tenantQueue struct {
	// used is the seconds that the tenant has used, as far as that matters between those who are there.
	used    float64
	running int
	waiting []*waiter
}

type waiter struct {
	// ready is closed when it is this one's turn.
	ready chan struct{}
	// began is set before that.
	began time.Time
}

// guess is what a run is charged until it is known how long it took.
const guess = 0.05

// longRun is the age from which a run is not expected to end soon.
const longRun = 100 * time.Millisecond

func newQueue(slots, maxWaiting int, m *metrics) *queue {
	return &queue{slots: slots, maxWaiting: maxWaiting, metrics: m, tenants: map[string]*tenantQueue{}}
}

// acquire waits for a turn. The caller calls release when its run has ended.
func (q *queue) acquire(ctx context.Context, tenant string) (release func(), err error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	q.mu.Lock()
	t := q.tenantLocked(tenant)
	if len(q.running) < q.slots {
		began := q.startLocked(t)
		q.mu.Unlock()
		return q.releaser(tenant, began), nil
	}
	if q.maxWaiting > 0 && len(t.waiting) >= q.maxWaiting {
		n := len(t.waiting)
		q.mu.Unlock()
		return nil, fmt.Errorf("%w: %d queries of the tenant wait already (max_outstanding_per_tenant)", ErrOutstanding, n)
	}
	w := &waiter{ready: make(chan struct{})}
	t.waiting = append(t.waiting, w)
	q.metrics.waiting.Inc()
	q.dispatchLocked()
	q.mu.Unlock()
	defer q.metrics.waiting.Dec()
	select {
	case <-w.ready:
		return q.releaser(tenant, w.began), nil
	case <-ctx.Done():
		q.leave(tenant, w)
		return nil, fmt.Errorf("%w: %w", errWaited, ctx.Err())
	}
}

// tenantLocked returns the tenant's queue; a new one begins where the least served of the others is.
func (q *queue) tenantLocked(id string) *tenantQueue {
	t := q.tenants[id]
	if t != nil {
		return t
	}
	t = &tenantQueue{}
	first := true
	for _, o := range q.tenants {
		if first || o.used < t.used {
			t.used, first = o.used, false
		}
	}
	q.tenants[id] = t
	return t
}

func (q *queue) startLocked(t *tenantQueue) (began time.Time) {
	began = time.Now()
	q.running = append(q.running, began)
	t.running++
	t.used += guess
	return began
}

// leave takes a waiter out whose time is over. If its turn came at the same moment, the turn goes on to the next.
func (q *queue) leave(tenant string, w *waiter) {
	q.mu.Lock()
	defer q.mu.Unlock()
	t := q.tenants[tenant]
	i := slices.Index(t.waiting, w)
	if i < 0 {
		q.endLocked(tenant, w.began)
		return
	}
	t.waiting = slices.Delete(t.waiting, i, i+1)
	q.forgetLocked(tenant, t)
}

func (q *queue) releaser(tenant string, began time.Time) func() {
	return sync.OnceFunc(func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.endLocked(tenant, began)
	})
}

// endLocked charges the tenant for a run and gives its slot to the next tenant.
func (q *queue) endLocked(tenant string, began time.Time) {
	t := q.tenants[tenant]
	t.used += time.Since(began).Seconds() - guess
	t.running--
	i := slices.Index(q.running, began)
	q.running = slices.Delete(q.running, i, i+1)
	q.forgetLocked(tenant, t)
	q.dispatchLocked()
}

// dispatchLocked starts the runs whose turn it is.
func (q *queue) dispatchLocked() {
	for len(q.running) < 2*q.slots {
		beyond := len(q.running) >= q.slots
		next := q.nextLocked(beyond)
		if next == nil || beyond && !q.stalledLocked() {
			return
		}
		w := next.waiting[0]
		next.waiting = next.waiting[1:]
		w.began = q.startLocked(next)
		close(w.ready)
	}
}

// stalledLocked reports whether all runs are long ones. If they are not, it has the queue look again when they may be.
func (q *queue) stalledLocked() bool {
	left := longRun - time.Since(q.running[len(q.running)-1])
	switch {
	case left <= 0:
		return true
	case q.aged == nil:
		q.aged = time.AfterFunc(left, func() {
			q.mu.Lock()
			defer q.mu.Unlock()
			q.dispatchLocked()
		})
	default:
		q.aged.Reset(left)
	}
	return false
}

func (q *queue) forgetLocked(id string, t *tenantQueue) {
	if t.running == 0 && len(t.waiting) == 0 {
		delete(q.tenants, id)
	}
}

// nextLocked returns the tenant that has used the least of those that wait; with idle, of those that run nothing.
func (q *queue) nextLocked(idle bool) *tenantQueue {
	var next *tenantQueue
	for _, t := range q.tenants {
		if len(t.waiting) > 0 && (!idle || t.running == 0) && (next == nil || t.used < next.used) {
			next = t
		}
	}
	return next
}
