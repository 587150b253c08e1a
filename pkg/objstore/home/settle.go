package home

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"logstore/internal/backoff"
	"logstore/pkg/objstore"
)

// checkInterval is how often a member reads the record and renews its copy while the state stays where it is.
const checkInterval = time.Hour

var (
	errWaiting   = errors.New("waiting for other members")
	errNotJoined = errors.New("this member has not joined the cluster yet")
)

// Start connects homes with their process, and carries over the state that needs no peer for that. Call it before
// anything else writes to the stores.
func Start(ctx context.Context, c Cluster, homes ...*Home) {
	// All kinds are located first, because the items of one kind make a store look used to the others.
	each(homes, func(h *Home) { _ = h.settle(ctx) })
	each(homes, func(h *Home) {
		h.cluster.Store(&c)
		if h.position() != nil {
			_ = h.settle(ctx) // Run reports the error, if it lasts.
		}
	})
}

// Run moves the state when the configuration or the peers require it, until the context ends.
func (h *Home) Run(ctx context.Context) {
	retry := backoff.Backoff{Min: 250 * time.Millisecond, Max: 30 * time.Second}
	logged := false
	var renewed time.Time
	for c := h.cluster.Load(); ctx.Err() == nil; {
		if c.Ask != nil && !c.Joined() {
			_ = backoff.Sleep(ctx, 50*time.Millisecond) // The condition of the loop handles the end.
			continue
		}
		pause := checkInterval
		if err := h.settle(ctx); err != nil && ctx.Err() == nil {
			pause = retry.Next()
			if at := h.position(); at.usable() && at.Store == h.configured().Name() && !objstore.IsTemporary(err) {
				pause *= 10 // The state is served, and a store that refuses a request is likely to go on refusing it.
			}
			// A wait for peers is worth a warning only if it lasts.
			if !logged && (!errors.Is(err, errWaiting) || pause > time.Second) {
				logged = true
				h.logger.Warn("home of state not settled, retrying", "home", h.configured().Name(), "err", err)
			}
		} else {
			retry.Reset()
			logged = false
		}
		if at := h.position(); at.usable() && (time.Since(renewed) >= checkInterval || h.cfg.KeepsCopy && !at.Copied) {
			h.remember(ctx)
			renewed = time.Now()
		}
		select {
		case <-ctx.Done():
		case <-h.wake:
		case <-time.After(pause):
		}
	}
	h.remember(context.WithoutCancel(ctx))
}

// PeerReturned is called when a peer answers again. It may have moved the state meanwhile, or a move may wait for it.
func (h *Home) PeerReturned() {
	if len(h.cfg.Stores) > 1 {
		h.wakeUp()
	}
}

// Ready returns an error until this member has asked its peers, if they may know better where the state lives.
func (h *Home) Ready() error {
	if c := h.cluster.Load(); c == nil || c.Ask == nil || h.asked.Load() {
		return nil
	}
	if len(h.cfg.Stores) > 1 || !h.position().usable() {
		return fmt.Errorf("%s: %w", h.cfg.Name, errWaiting)
	}
	return nil
}

func (h *Home) wakeUp() {
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

// settle makes one attempt to bring the state to its configured home. Before Start it only locates the state.
func (h *Home) settle(ctx context.Context) error {
	ctx = objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout)
	h.settling.Lock()
	defer h.settling.Unlock()
	c := h.cluster.Load()
	joined := c != nil && (c.Ask == nil || c.Joined())
	defer h.asked.Store(joined)
	if err := h.locateLocked(ctx); err != nil {
		return err
	}
	before := h.position()
	if c == nil {
		if before.Store != h.configured().Name() {
			h.follow(ctx, before, h.configured().Bucket)
		}
		if !h.position().usable() {
			return fmt.Errorf("it is in %s, and moves when the store starts with this configuration", before.Store)
		}
		return nil
	}

	err := h.stepLocked(ctx, c, joined)
	h.saveNoteLocked(ctx)
	at := h.position()
	if at.usable() && (at.Store != before.Store || !before.usable()) && c.Moved != nil {
		c.Moved()
	}
	if at.Epoch != before.Epoch && joined {
		h.askLocked(ctx, c)
	}
	if err == nil && at.Store != h.configured().Name() {
		return fmt.Errorf("%w: the state stays in %s until all have the same configuration", errWaiting, at.Store)
	}
	return err
}

func (h *Home) stepLocked(ctx context.Context, c *Cluster, joined bool) error {
	departure, unread := h.checkRecord(ctx)
	var peers peerViews
	if joined {
		peers = h.askLocked(ctx, c)
	}

	// The state may have moved while this member was away.
	at := h.position()
	isAhead := func(v View) bool { return v.ID == at.ID && v.Epoch > at.Epoch }
	if at.left || at.Store != h.configured().Name() || peers.any(isAhead) {
		found := slices.ContainsFunc(h.cfg.Stores, func(s Store) bool { return h.follow(ctx, at, s.Bucket) })
		if found || at.left && departure.Cluster == h.cfg.Cluster && h.follow(ctx, at, h.cfg.Open(departure.To)) {
			at, unread = h.position(), nil
		}
	}
	if unread != nil {
		return unread
	}

	own := h.view()
	target := peers.choose(&own)
	switch {
	case !joined && target != at.Store:
		return errors.Join(errNotJoined, h.prepare(ctx, at))
	case !joined && at.left:
		return errNotJoined
	case at.left && peers.leavesTo(&own, target):
		return h.waitAsStranded(ctx, c)
	case at.left && target == at.Store:
		return h.reclaim(ctx, at, &departure, &peers)
	case target == at.Store:
		return h.collect(ctx)
	}

	// A silent peer may have the old configuration. A member that cannot reach the state cannot wait for that peer.
	urgent := !at.usable() || peers.any(func(v View) bool { return v.Store == "" && v.ID == at.ID })
	if len(peers.silent) > 0 && !urgent {
		return fmt.Errorf("%w: the state stays in %s until %v answer", errWaiting, at.Store, peers.silent)
	}
	if peers.leavesTo(&own, target) {
		return errWaiting
	}
	if err := h.move(ctx, at, h.named(target), peers.views); err != nil {
		return fmt.Errorf("cannot carry the state over from %s: %w", at.Store, err)
	}
	_, err := h.checkRecord(ctx)
	return err
}

// follow makes a store the home if its record says that the state has moved there. The store may be nil.
func (h *Home) follow(ctx context.Context, at *position, b objstore.Bucket) bool {
	if b == nil || b.Name() == at.Store {
		return false
	}
	r, err := h.readRecord(ctx, b)
	if err != nil || r.State != stateHome || !r.succeeds(&at.note) {
		return false
	}
	h.enter(b, r.ID, r.Epoch)
	return true
}

// prepare marks the configured home before other components write to it, so that it does not look used.
func (h *Home) prepare(ctx context.Context, at *position) error {
	p, err := h.plan(ctx, at, h.configured(), nil)
	if err != nil || p.action != add {
		return err
	}
	return h.markArrival(ctx, at, h.configured(), &p)
}

// waitAsStranded asks the peers to bring the state to a store that this member can open.
func (h *Home) waitAsStranded(ctx context.Context, c *Cluster) error {
	own := h.view()
	own.Store = ""
	c.Ask(ctx, own)
	return errWaiting
}
