package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/cluster/rpc"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/ring"
)

// Subscriber receives the pushes that other members store.
type Subscriber struct {
	// Pushed is called with the streams of a push. It may keep their labels only, and must not block.
	Pushed func(streams []writeapi.Stream)
	// Missed is called when pushes of a member after since may have been missed: with over false as soon as
	// Incomplete says so, with over true once the subscription works again.
	Missed func(since time.Time, over bool)
	// Incomplete reports whether the members that do not answer may have lines that the others lack.
	Incomplete func(ctx context.Context) bool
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
func (m *Members) Subscribe(ctx context.Context, matchers []*labels.Matcher, f Subscriber) {
	var wg sync.WaitGroup
	defer wg.Wait()
	following := map[string]context.CancelFunc{}
	for {
		changed := m.ring.Changed()
		there := map[string]bool{}
		for _, other := range m.List(Everybody) {
			there[other.Addr] = true
			if following[other.Addr] != nil {
				continue
			}
			ctx, cancel := context.WithCancel(ctx)
			following[other.Addr] = cancel
			wg.Go(func() { m.subscribeOne(ctx, other, matchers, f) })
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

// subscribeOne subscribes to a member, and again when the subscription fails. What the member stores meanwhile is also
// stored by others, unless f.Incomplete says otherwise.
func (m *Members) subscribeOne(ctx context.Context, other ring.Member, matchers []*labels.Matcher, f Subscriber) {
	var lost time.Time // since when pushes may be missed; zero: none are
	reported := false
	for ctx.Err() == nil {
		if m.pool.Health(other.Addr) != rpc.Unavailable {
			timer := time.NewTimer(settleTime)
			ended := make(chan error, 1)
			go func() { ended <- m.pool.Observe(ctx, other.Addr, matchers, f.Pushed) }()
			var err error
			select {
			case <-timer.C:
				if !lost.IsZero() {
					f.Missed(lost, true)
				}
				lost, reported = time.Time{}, false
				err = <-ended
			case err = <-ended:
				timer.Stop()
			}
			if ctx.Err() != nil {
				return
			}
			m.log.Debug("a tail lost a member", "member", other.ID, "err", err)
		}
		if lost.IsZero() {
			lost = time.Now().Add(-detectionTime)
		}
		if !reported && m.pool.PeerState(ctx, other.Addr) != rpc.Up && f.Incomplete(ctx) {
			reported = true
			f.Missed(lost, false)
		}
		select {
		case <-time.After(resubscribeInterval):
		case <-ctx.Done():
		}
	}
}
