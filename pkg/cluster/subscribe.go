package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/backoff"
	"logstore/pkg/cluster/remotequery"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/ring"
)

// Subscriber receives the pushes that other members store.
type Subscriber struct {
	// Pushed is called with the streams of a push. It may keep their labels only, and must not block.
	Pushed func(streams []writeapi.Stream)
	// Missed is called when pushes after since may have been missed: with over false as soon as Incomplete says so, and
	// then with over true once the member is subscribed to again, or has left.
	Missed func(since time.Time, over bool)
	// Incomplete reports whether some members may have lines that the others lack. It is called again and again
	// during a gap, and may rest on recent facts, except in the last call.
	Incomplete func(ctx context.Context, missing []ring.Member, last bool) bool
}

const (
	// detectionTime is how long it may take to detect that a member is unresponsive.
	detectionTime = 5 * time.Second
	// settleTime is the time after which a new subscription is sure to receive all that the member stores.
	settleTime = 500 * time.Millisecond
	// resubscribeInterval is the interval between attempts to subscribe again.
	resubscribeInterval = 250 * time.Millisecond
)

// Subscribe calls f for what the other members store of the context's tenant, also members that join later, until ctx
// ends.
//
// A member without a working subscription is a gap, whatever the reason: it is down or cut off, has dropped a slow
// subscriber, or has just joined or left. A gap is treated as a read treats a member that does not answer. It is harmless
// if the other members store all that the member does, and is reported otherwise. No later query can stand in for that
// report, because the lines that arrived in a gap may have any timestamp.
func (m *Members) Subscribe(ctx context.Context, matchers []*labels.Matcher, f Subscriber) {
	var wg sync.WaitGroup
	defer wg.Wait()
	s := &subscription{members: m, matchers: matchers, f: f, missing: map[string]missingMember{}}
	following := map[string]context.CancelFunc{}
	for first := true; ; first = false {
		changed := m.ring.Changed()
		there := map[string]bool{}
		for _, other := range m.List(Everybody) {
			there[other.Addr] = true
			if following[other.Addr] != nil {
				continue
			}
			inRing, cancel := context.WithCancel(ctx)
			following[other.Addr] = cancel
			g := &gap{member: other}
			if !first {
				g.since = time.Now().Add(-detectionTime)
			}
			wg.Go(func() {
				s.follow(inRing, g)
				s.end(ctx, g)
			})
		}
		for addr, cancel := range following {
			if !there[addr] {
				cancel()
				delete(following, addr)
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			for _, cancel := range following {
				cancel()
			}
			return
		}
	}
}

// subscription is one call of Subscribe.
type subscription struct {
	members  *Members
	matchers []*labels.Matcher
	f        Subscriber

	mu sync.Mutex
	// missing has the members whose gaps are open or have just ended, by ID.
	missing map[string]missingMember
}

// missingMember is a member, and the last time at which it had no subscription.
type missingMember struct {
	member ring.Member
	at     time.Time
}

// gap is the time in which a member has no subscription.
type gap struct {
	member ring.Member
	// since is zero while the subscription works.
	since    time.Time
	reported bool
}

// follow subscribes to a member, and again when the subscription fails, until ctx ends.
func (s *subscription) follow(ctx context.Context, g *gap) {
	m, addr := s.members, g.member.Addr
	for ctx.Err() == nil {
		if m.pool.Health(addr) != rpc.Unavailable {
			timer := time.NewTimer(settleTime)
			ended := make(chan error, 1)
			go func() { ended <- remotequery.Observe(ctx, m.pool, addr, s.matchers, s.f.Pushed) }()
			var err error
			select {
			case <-timer.C:
				if !g.since.IsZero() {
					s.end(ctx, g)
				}
				err = <-ended
			case err = <-ended:
				timer.Stop()
			}
			m.log.Debug("live tail lost its connection to a member", "member", g.member.ID, "err", err)
		}
		s.check(ctx, g, false)
		_ = backoff.Sleep(ctx, resubscribeInterval) // The loop checks the context.
	}
}

// check opens a gap, or notes that it is still open. It reports the gap if the members with gaps may be the only ones
// that store a line. Gaps begin before they are detected, so those that ended within detectionTime count, too.
func (s *subscription) check(ctx context.Context, g *gap, last bool) {
	if ctx.Err() != nil {
		return
	}
	now := time.Now()
	if g.since.IsZero() {
		g.since = now.Add(-detectionTime)
	}
	var missing []ring.Member
	s.mu.Lock()
	s.missing[g.member.ID] = missingMember{member: g.member, at: now}
	for id, other := range s.missing {
		if now.Sub(other.at) > detectionTime {
			delete(s.missing, id)
			continue
		}
		missing = append(missing, other.member)
	}
	s.mu.Unlock()
	if !g.reported && s.f.Incomplete(ctx, missing, last) && ctx.Err() == nil {
		g.reported = true
		s.f.Missed(g.since, false)
	}
}

// end checks a gap for the last time, and closes it.
func (s *subscription) end(ctx context.Context, g *gap) {
	s.check(ctx, g, true)
	if ctx.Err() != nil {
		return
	}
	if g.reported {
		s.f.Missed(g.since, true)
	}
	*g = gap{member: g.member}
}
