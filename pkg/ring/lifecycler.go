package ring

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/backoff"
)

const (
	// tick is the period in which the health of members is checked.
	tick = time.Second
	// turnTimeout is how long a new member waits for the next one before it to choose its tokens.
	turnTimeout = 3 * time.Second
	// settle is how long gossip may need to propagate a change to all members.
	settle = 400 * time.Millisecond
	// maxObservations bounds how often tokens are chosen, after conflicts.
	maxObservations = 5
)

// runLifecycler runs the life cycle of a member: it joins, chooses its tokens, becomes ACTIVE, and leaves when ctx
// ends.
func (r *Ring) runLifecycler(ctx context.Context) error {
	if err := r.gossip.start(); err != nil {
		return err
	}
	defer r.gossip.close()
	run, stop := context.WithCancel(context.WithoutCancel(ctx))
	kept := make(chan error, 1)
	var wg sync.WaitGroup
	wg.Go(func() { kept <- r.runHeartbeat(run) })
	wg.Go(func() { r.gossip.rejoin(run) })
	if r.cfg.Keys.Secret != "" {
		wg.Go(func() { r.warnOfUnproved(run) })
	}
	if !r.isTokenless() {
		wg.Go(func() { r.rebalance(run) })
	}
	entered := make(chan error, 1)
	enter, abandon := context.WithCancel(ctx)
	go func() { entered <- r.enter(enter) }()

	err := r.attend(ctx, entered, kept)
	abandon()
	if !errors.Is(err, ErrTaken) {
		r.unregister()
	}
	stop()
	wg.Wait()
	return err
}

// attend waits until ctx ends, or until an error requires that the member stops.
func (r *Ring) attend(ctx context.Context, entered, kept <-chan error) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case err := <-kept:
			return err
		case err := <-entered:
			if err != nil && ctx.Err() == nil {
				return err
			}
			entered = nil
		}
	}
}

// enter joins the cluster and makes the member ACTIVE.
func (r *Ring) enter(ctx context.Context) error {
	provisional, err := r.gossip.join(ctx)
	if err != nil {
		return err
	}
	steps, ctx := errgroup.WithContext(ctx)
	steps.Go(func() error { return r.becomeActive(ctx) })
	if provisional {
		steps.Go(func() error { return r.gossip.confirmJoin(ctx) })
	}
	return steps.Wait()
}

// becomeActive takes the member from PENDING to ACTIVE.
func (r *Ring) becomeActive(ctx context.Context) error {
	if r.isTokenless() {
		return r.enterTokenless(ctx)
	}
	if err := r.claim(ctx); err != nil {
		return err
	}
	select {
	case <-r.activated:
	case <-ctx.Done():
		return ctx.Err()
	}
	r.replaceFormer(ctx)
	tokens, complete := r.keptTokens()
	if complete {
		r.activeWith(tokens)
		return nil
	}
	r.awaitTurn(ctx)
	for range maxObservations {
		chosen := r.chooseTokens(tokens)
		if ctx.Err() != nil || !r.moveTo(Joining, chosen) {
			return ctx.Err()
		}
		if err := backoff.Sleep(ctx, r.cfg.ObservePeriod); err != nil {
			return err
		}
		if tokens, complete = r.keptTokens(); complete {
			break
		}
		r.log.Warn("ring tokens taken by another member, choosing new ones",
			"id", r.cfg.ID, "lost", len(chosen)-len(tokens))
	}
	r.activeWith(tokens)
	return nil
}

// activeWith saves the tokens for the next run and makes the member ACTIVE.
func (r *Ring) activeWith(tokens []uint32) {
	if err := storeTokens(r.cfg.TokensFile, tokens, r.log); err != nil {
		r.log.Error("cannot save ring tokens, so streams may move to other members after a restart", "err", err)
	}
	if !r.moveTo(Active, tokens) || !r.cfg.WarnUnhealthy {
		return
	}
	for _, m := range r.Members() {
		if !m.Healthy || m.State != Active {
			r.log.Warn("peer does not accept pushes, because it is unhealthy or not ACTIVE in the ring",
				"member", m.ID, "state", m.State, "healthy", m.Healthy)
		}
	}
}

// claim announces the member to the others, unless another live process has its ID.
func (r *Ring) claim(ctx context.Context) error {
	r.mu.Lock()
	rival := r.rival
	r.mu.Unlock()
	if rival.Body.Version > 0 && rival.Body.State != Left {
		if where := r.gossip.answers(ctx, rival.Body.Incarnation); where != "" {
			return r.taken(rival, where)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	b := &r.self.Body
	if r.rival.Body.Version > 0 {
		r.log.Info("found own entry in the ring", "id", r.cfg.ID, "state", r.rival.Body.State, "tokens", len(r.rival.Body.Tokens))
		b.Version = max(b.Version, r.rival.Body.Version)
		b.Registered = r.rival.Body.Registered
		r.self.Beat = max(r.self.Beat, r.rival.Beat)
		if len(b.Tokens) == 0 {
			b.Tokens = r.rival.Body.Tokens
		}
	}
	r.claimed = true
	r.announceLocked()
	r.publishLocked()
	return nil
}

func (r *Ring) taken(rival memberEntry, where string) error {
	return fmt.Errorf("%w: a process with the instance ID %q is already running (gRPC at %s, gossip at %s): give "+
		"this member a unique ID (ingester.lifecycler.id)", ErrTaken, r.cfg.ID, rival.Body.Addr, where)
}

// othersLocked returns the tokens of the other members that have any and have not left.
func (r *Ring) othersLocked() [][]uint32 {
	var out [][]uint32
	for _, e := range r.state.entries() {
		if e.ID != r.cfg.ID && e.Body.State != Left && len(e.Body.Tokens) > 0 {
			out = append(out, e.Body.Tokens)
		}
	}
	return out
}

// keptTokens returns the member's tokens without those that belong to another member, and whether there are NumTokens
// of them. Of two members that are JOINING the one whose ID is less keeps a token; else the one that had it first.
func (r *Ring) keptTokens() (tokens []uint32, complete bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	tokens = r.self.Body.Tokens
	if len(tokens) > r.cfg.NumTokens {
		tokens = thinTokens(tokens, r.cfg.NumTokens)
	}
	taken := map[uint32]bool{}
	for id, e := range r.state {
		if id == r.cfg.ID || e.Body.State == Left || e.Body.State <= Joining && r.cfg.ID < id {
			continue
		}
		for _, t := range e.Body.Tokens {
			taken[t] = true
		}
	}
	tokens = slices.DeleteFunc(slices.Clone(tokens), func(t uint32) bool { return taken[t] })
	return tokens, len(tokens) == r.cfg.NumTokens
}

// chooseTokens returns the tokens of the member: those that it has and new ones up to NumTokens.
func (r *Ring) chooseTokens(own []uint32) []uint32 {
	r.mu.Lock()
	defer r.mu.Unlock()
	more := generateTokens(r.othersLocked(), own, r.cfg.NumTokens-len(own), r.tokenRand)
	out := slices.Concat(own, more)
	slices.Sort(out)
	return slices.Compact(out)
}

// awaitTurn waits until the new members before this one have their tokens, since members that choose at the same time
// would take the same ranges. It stops waiting if they make no progress.
func (r *Ring) awaitTurn(ctx context.Context) {
	if r.gossip.alone() {
		return
	}
	_ = backoff.Sleep(ctx, settle) // until gossip has propagated others that start at the same time
	last, since := -1, time.Now()
	for ctx.Err() == nil {
		changed := r.Changed()
		before := r.before()
		if before == 0 {
			return
		}
		if before != last {
			last, since = before, time.Now()
		}
		wait := time.Until(since.Add(turnTimeout))
		if wait <= 0 {
			return
		}
		select {
		case <-changed:
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
}

// before returns the number of new members without tokens that precede this one.
func (r *Ring) before() int {
	n, self := 0, r.Self()
	for _, m := range r.Members() {
		if !m.Self && m.Healthy && m.State == Pending && len(m.Tokens) == 0 &&
			(m.Registered.Before(self.Registered) || m.Registered.Equal(self.Registered) && m.ID < self.ID) {
			n++
		}
	}
	return n
}

// unregister announces that the member has left, and waits until gossip has propagated that.
func (r *Ring) unregister() {
	r.Leave()
	if r.isTokenless() {
		r.gossip.leave()
		return
	}
	r.mu.Lock()
	holding := r.holding
	r.mu.Unlock()
	if r.cfg.Unregister && !holding {
		r.moveTo(Left, nil)
	}
	r.gossip.drain()
	time.Sleep(r.cfg.FinalSleep)
	r.gossip.leave()
}
