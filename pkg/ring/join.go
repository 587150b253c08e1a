package ring

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"logstore/internal/backoff"
	"logstore/internal/dnsname"
)

const (
	// maxRejoin is the longest time between two attempts to reach missing members.
	maxRejoin  = 15 * time.Second
	joinAtOnce = 8
)

// joinResult is the result of one attempt to reach the members to join.
type joinResult struct {
	reached      bool     // there is another member
	self         bool     // this member is among those to join
	unresolved   bool     // a name has no address
	down         []string // the name does not exist, or connections are refused
	unresponsive []string // no answer: they may be running
	last         error
}

// join joins the other members. It returns when one of them was reached, or when all were down twice in a row: then
// this member is the first. It waits for unresponsive ones, which may be running, for no longer than JoinAfter. With
// AbortIfJoinFails this member can be the first only if it may itself be among those to join, since one of them has to
// be. It may be if a name has no address: a service of Kubernetes lists a member only when that member is ready. Then
// the result is provisional, and confirmJoin has the last word.
func (g *gossip) join(ctx context.Context) (provisional bool, err error) {
	if len(g.cfg.Join) == 0 {
		return false, nil
	}
	begin := time.Now()
	retry := backoff.Backoff{Min: g.cfg.MinBackoff, Max: max(g.cfg.MaxBackoff, g.cfg.MinBackoff)}
	for n := 1; ; n++ {
		r := g.tryJoin(ctx, g.cfg.Join)
		switch {
		case ctx.Err() != nil:
			return false, ctx.Err()
		case r.reached:
			g.log.Info("joined the cluster", "members", g.nodes.Load(), "tries", n)
			return false, nil
		case len(r.unresponsive) == 0 && n > 1 && (r.self || r.unresolved || !g.cfg.AbortIfJoinFails):
			g.log.Info("no peers found, starting a new cluster", "absent", strings.Join(r.down, ","))
			return g.cfg.AbortIfJoinFails && !r.self, nil
		case g.cfg.AbortIfJoinFails:
			if err := g.giveUp(n, r); err != nil {
				return false, err
			}
		case n > 1 && time.Since(begin) >= g.ring.cfg.JoinAfter:
			g.log.Warn("no peer reachable, continuing alone", "unresponsive", strings.Join(r.unresponsive, ","), "err", r.last)
			return false, nil
		}
		g.log.Debug("no peer reached, retrying", "try", n, "absent", r.down, "unresponsive", r.unresponsive, "err", r.last)
		pause := retry.Next()
		if left := g.ring.cfg.JoinAfter - time.Since(begin); left > 0 && !g.cfg.AbortIfJoinFails {
			pause = min(pause, left)
		}
		if err := backoff.Sleep(ctx, pause); err != nil {
			return false, err
		}
	}
}

// confirmJoin ends a provisional join. It returns nil when this member has reached another one or has found itself
// among those to join, and an error when the attempts are used up. A member with tokens begins them when it is ready,
// because no name lists it before that, however long it replays its write-ahead log.
func (g *gossip) confirmJoin(ctx context.Context) error {
	for !g.ring.isTokenless() && g.ring.Ready() != nil {
		if err := backoff.Sleep(ctx, tick); err != nil {
			return err
		}
	}
	retry := backoff.Backoff{Min: g.cfg.MinBackoff, Max: max(g.cfg.MaxBackoff, g.cfg.MinBackoff)}
	for n := 1; ; n++ {
		r := g.tryJoin(ctx, g.cfg.Join)
		if r.reached || r.self {
			return nil
		}
		if err := g.giveUp(n, r); err != nil {
			return err
		}
		if err := backoff.Sleep(ctx, retry.Next()); err != nil {
			return err
		}
	}
}

// giveUp returns an error if attempt n, which has failed, was the last one.
func (g *gossip) giveUp(n int, r joinResult) error {
	if g.cfg.MaxJoinRetries == 0 || n <= g.cfg.MaxJoinRetries {
		return nil
	}
	return fmt.Errorf("cannot join any of the members %s (memberlist.join_members, abort_if_cluster_join_fails is set): %w",
		strings.Join(g.cfg.Join, ", "), r.last)
}

// tryJoin tries to join all names concurrently.
func (g *gossip) tryJoin(ctx context.Context, names []string) (r joinResult) {
	addrs, err := g.resolve(ctx, names)
	r.unresolved = len(err) > 0
	for name, e := range err {
		r.down, r.last = append(r.down, name), e
	}
	others := slices.DeleteFunc(addrs, func(addr string) bool { return addr == g.self })
	failed := g.connect(others)
	for addr, e := range failed {
		if r.last = e; failedWith(e, syscall.ECONNREFUSED) {
			r.down = append(r.down, addr)
		} else {
			r.unresponsive = append(r.unresponsive, addr)
		}
	}
	if r.last == nil {
		r.last = errors.New("the names in memberlist.join_members do not resolve to any other member")
	}
	r.reached, r.self = !g.alone(), len(addrs) > len(failed) // if one answers and there is no other node, it is this member by another address
	return r
}

// failedWith reports whether the error of a join has one of the causes. memberlist keeps only the text of an error.
func failedWith(err error, causes ...error) bool {
	return slices.ContainsFunc(causes, func(cause error) bool { return strings.Contains(err.Error(), cause.Error()) })
}

// resolve returns the addresses of names, and the errors of the names that have none.
func (g *gossip) resolve(ctx context.Context, names []string) ([]string, map[string]error) {
	if g.cfg.resolver != nil {
		return g.cfg.resolver(names)
	}
	return dnsname.Resolve(ctx, names, g.cfg.BindPort)
}

// connect exchanges the state with the nodes at addrs, and returns the errors by address.
func (g *gossip) connect(addrs []string) map[string]error {
	var (
		wg     sync.WaitGroup
		mu     sync.Mutex
		failed = map[string]error{}
		slots  = make(chan struct{}, joinAtOnce)
	)
	for _, addr := range addrs {
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			g.checkReachable(addr)
			if err := g.joinUnlessLoki(addr); err != nil {
				mu.Lock()
				failed[addr] = err
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	return failed
}

// rejoin tries to reach missing members, so that the cluster recovers from a network partition. If an interval is
// configured, it also exchanges the state with all seeds at that interval.
func (g *gossip) rejoin(ctx context.Context) {
	seeds := g.cfg.Seeds
	if len(seeds) == 0 {
		seeds = g.cfg.Join
	}
	retry := backoff.Backoff{Min: g.cfg.MinBackoff, Max: min(maxRejoin, max(g.cfg.MaxBackoff, g.cfg.MinBackoff))}
	pause, every := retry.Next(), g.cfg.RejoinInterval
	due := time.Now().Add(jitter(every))
	for {
		if every > 0 {
			pause = min(pause, time.Until(due))
		}
		select {
		case <-time.After(max(0, pause)):
		case <-g.again:
			retry.Reset()
		case <-ctx.Done():
			return
		}
		addrs, unresolved := g.resolve(ctx, seeds) // a name that does not exist any more has no missing member
		missing := g.missing(slices.Clone(addrs))
		others := missing
		if every > 0 && !time.Now().Before(due) {
			due = time.Now().Add(jitter(every))
			others = append(slices.DeleteFunc(addrs, g.isSelf), missing...)
			slices.Sort(others)
			others = slices.Compact(others)
		}
		failed := g.connect(others)
		if back := slices.DeleteFunc(missing, func(addr string) bool { return failed[addr] != nil }); len(back) > 0 {
			g.log.Info("rejoined unreachable peers", "members", len(back))
		}
		switch pause = retry.Next(); {
		case len(addrs) == 0 && len(unresolved) > 0 && g.alone():
			pause = jitter(tick) // Members that start together are ready, and get their name, at any moment.
		case len(missing) == 0:
			pause = jitter(maxRejoin)
		}
	}
}

// missing returns the addresses without a live node, those of dead nodes whose members have not left, and those of Loki.
func (g *gossip) missing(addrs []string) []string {
	lokis := g.ring.Lokis()
	remembered := map[uint64]bool{}
	g.ring.mu.Lock()
	for _, e := range g.ring.state {
		if e.Body.State != Left {
			remembered[e.Body.Incarnation] = true
		}
	}
	g.ring.mu.Unlock()
	g.mu.Lock()
	defer g.mu.Unlock()
	for incarnation, d := range g.dead {
		if remembered[incarnation] {
			addrs = append(addrs, d.addr)
		}
	}
	there := map[string]bool{g.self: true}
	for _, n := range g.alive {
		there[n.Address()] = true
	}
	addrs = append(slices.DeleteFunc(addrs, func(a string) bool { return there[a] || g.isSelf(a) }), lokis...)
	slices.Sort(addrs)
	return slices.Compact(addrs)
}

// isSelf reports whether an address is this node, by any address of this machine.
func (g *gossip) isSelf(addr string) bool {
	host, port, err := net.SplitHostPort(addr)
	_, own, _ := net.SplitHostPort(g.self)
	if err != nil || port != own || len(g.cfg.BindAddrs) > 0 && !slices.Contains(g.cfg.BindAddrs, "0.0.0.0") {
		return addr == g.self
	}
	ip := net.ParseIP(host)
	return ip != nil && isOfThisMachine(ip)
}

// jitter varies a duration randomly, so that members that start together do not act at the same time.
func jitter(d time.Duration) time.Duration { return d*3/4 + rand.N(d/2+1) }
