package cluster

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"

	"logstore/internal/growstack"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/ring"
)

// Ring lists the members.
type Ring interface {
	// Readable appends all members that have not left, the own one among them.
	Readable(dst []ring.Member) []ring.Member
	// Tokenless returns the members that hold no lines.
	Tokenless() []ring.Member
	// Changed returns a channel that is closed at the next change.
	Changed() <-chan struct{}
}

// Members are the other members of the cluster. It is safe for concurrent use.
type Members struct {
	ring Ring
	pool *rpc.Pool
	log  *slog.Logger

	mu sync.Mutex
	// isolated is the time since which no other member has answered; zero if one does, or if there is none.
	isolated time.Time
}

// New returns the other members of a ring. They are called through the pool.
func New(r Ring, pool *rpc.Pool, log *slog.Logger) *Members {
	return &Members{ring: r, pool: pool, log: log}
}

// Selector selects which of the other members are called. The first four select only members that hold lines.
type Selector uint8

const (
	// Everybody selects all that have not left, whether they answer or not.
	Everybody Selector = iota
	// Living selects those that are healthy in the ring: they are expected to answer.
	Living
	// Answering selects those that are not down, slow ones too, whatever their state in the ring.
	Answering
	// Quick selects those that are healthy in the ring and answer in time: for work that any member can do.
	Quick
	// Processes selects all members, with or without lines, whether they answer or not.
	Processes
	// Reachable is Answering for all members, with or without lines: for notifications.
	Reachable
	// Backends is Living for the members that run compactor and ruler.
	Backends
	// Readers is Quick for the members that execute parts of queries.
	Readers
)

// List returns the selected members.
func (m *Members) List(who Selector) []ring.Member {
	var out []ring.Member
	all := m.ring.Readable(nil)
	if who >= Processes {
		all = append(all, m.ring.Tokenless()...)
	}
	for _, other := range all {
		if !other.Self && strings.Contains(other.Addr, ":") && m.selected(who, &other) {
			out = append(out, other)
		}
	}
	return out
}

func (m *Members) selected(who Selector, other *ring.Member) bool {
	switch who {
	case Living:
		return other.Healthy
	case Backends:
		return other.Healthy && other.Roles.Has(ring.Backend)
	case Readers:
		return other.Roles.Has(ring.Read) && m.selected(Quick, other)
	case Answering, Reachable:
		return m.pool.Health(other.Addr) != rpc.Unavailable
	case Quick:
		return other.Healthy && m.pool.Health(other.Addr) == rpc.Healthy
	}
	return true
}

// Addrs returns the RPC addresses of the selected members.
func (m *Members) Addrs(who Selector) []string {
	var out []string
	for _, other := range m.List(who) {
		out = append(out, other.Addr)
	}
	return out
}

// Each calls fn for each of the members concurrently, waits for all, and returns their errors in the order of the
// members. A failed call does not cancel the others.
func Each(ctx context.Context, members []ring.Member, fn func(ctx context.Context, m ring.Member) error) []error {
	errs := make([]error, len(members))
	var wg sync.WaitGroup
	for i, m := range members {
		wg.Go(func() {
			growstack.Grow()
			errs[i] = fn(ctx, m)
		})
	}
	wg.Wait()
	return errs
}

// Isolated reports whether there are other members, and for how long this one has reached none of them while at least
// one is unresponsive: there may be a network partition. That time is 0 if one answers, and if all are down. Isolated
// has to be called every few seconds.
func (m *Members) Isolated(ctx context.Context) (others bool, since time.Duration) {
	unresponsive, all := false, m.List(Everybody)
	for _, other := range all {
		switch m.pool.PeerState(ctx, other.Addr) {
		case rpc.Up:
			return true, m.isolatedSince(false)
		case rpc.Unresponsive:
			unresponsive = true
		}
	}
	return len(all) > 0, m.isolatedSince(unresponsive)
}

func (m *Members) isolatedSince(alone bool) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !alone {
		m.isolated = time.Time{}
		return 0
	}
	if m.isolated.IsZero() {
		m.isolated = time.Now()
	}
	return time.Since(m.isolated)
}
