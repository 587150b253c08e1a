package cluster

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/pkg/cluster/rpc"
	"logstore/pkg/model/tenant"
	"logstore/pkg/ring"
)

// changingRing is a ring whose members a test sets.
type changingRing struct {
	mu      sync.Mutex
	members []ring.Member
	changed chan struct{}
}

func (r *changingRing) Tokenless() []ring.Member { return nil }

func (r *changingRing) Readable(dst []ring.Member) []ring.Member {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append(dst, r.members...)
}

func (r *changingRing) Changed() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed
}

func (r *changingRing) set(members ...ring.Member) {
	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.changed)
	r.members, r.changed = members, make(chan struct{})
}

// idleMember starts a member that stores nothing. Its channel gets a value for each subscription.
func idleMember(t *testing.T, id string) (ring.Member, <-chan struct{}) {
	t.Helper()
	cfg := rpc.DefaultConfig
	cfg.Server.Grace = time.Millisecond
	s, err := rpc.NewServer(cfg, prometheus.NewRegistry())
	require.NoError(t, err)
	subscribed := make(chan struct{}, 100)
	s.HandleStream("observe", func(ctx context.Context, _ []byte, _ func([]byte) error) error {
		subscribed <- struct{}{}
		<-ctx.Done()
		return ctx.Err()
	})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	done := make(chan error, 1)
	go func() { done <- s.Serve(t.Context(), l) }()
	t.Cleanup(func() { require.NoError(t, <-done) })
	return ring.Member{ID: id, Addr: l.Addr().String(), Healthy: true}, subscribed
}

// TestGapsOfMembersThatJoinAndLeave changes the ring under a subscriber. All members answer all the time. With one
// replica each change may cost lines. With two replicas only changes that overlap may.
func TestGapsOfMembersThatJoinAndLeave(t *testing.T) {
	a, subscribed := idleMember(t, "a")
	b, _ := idleMember(t, "b")
	c, _ := idleMember(t, "c")
	for name, test := range map[string]struct {
		replicas int
		after    []ring.Member
		reported bool
	}{
		"joins, one replica":   {1, []ring.Member{a, b}, true},
		"leaves, one replica":  {1, nil, true},
		"joins, two replicas":  {2, []ring.Member{a, b}, false},
		"two join at one time": {2, []ring.Member{a, b, c}, true},
	} {
		t.Run(name, func(t *testing.T) {
			log := slog.New(slog.DiscardHandler)
			pool, err := rpc.NewPool(rpc.DefaultConfig, "self:1", nil, prometheus.NewRegistry(), log)
			require.NoError(t, err)
			defer pool.Keep(nil)
			r := &changingRing{members: []ring.Member{a}, changed: make(chan struct{})}
			ctx, cancel := context.WithCancel(tenant.Inject(t.Context(), "acme"))
			asked, missed := make(chan struct{}, 100), make(chan bool, 100)
			var wg sync.WaitGroup
			defer wg.Wait()
			defer cancel()
			wg.Go(func() {
				New(r, pool, log).Subscribe(ctx, nil, Subscriber{
					Missed: func(_ time.Time, over bool) { missed <- over },
					Incomplete: func(_ context.Context, missing []ring.Member, _ bool) bool {
						asked <- struct{}{}
						return len(missing) >= test.replicas
					},
				})
			})
			<-subscribed
			r.set(test.after...)
			require.Eventually(t, func() bool { return len(asked) > 0 }, time.Minute, time.Millisecond)
			if test.reported {
				require.False(t, <-missed)
				require.True(t, <-missed)
				return
			}
			cancel()
			wg.Wait()
			require.Empty(t, missed)
		})
	}
}
