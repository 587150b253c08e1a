package home

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"logstore/internal/background"
	"logstore/internal/backoff"
	"logstore/pkg/objstore"
)

// checkInterval is how often a member reads the record while nobody uses the state.
const checkInterval = time.Hour

var errWaiting = errors.New("waiting for other members")

// Start connects homes with their process, and carries over the state that needs no peer for that.
func Start(ctx context.Context, c Cluster, homes ...*Home) {
	var all sync.WaitGroup
	for _, h := range homes {
		all.Go(func() {
			h.cluster.Store(&c)
			_ = h.step(ctx) // Run reports the error, if it lasts.
		})
	}
	all.Wait()
}

// Run moves the state when the configuration requires it, until the context ends.
func (h *Home) Run(ctx context.Context) {
	retry := backoff.Backoff{Min: 250 * time.Millisecond, Max: 10 * time.Second}
	logged, loggedDoubt := false, false
	for c := h.cluster.Load(); ctx.Err() == nil; {
		if c.Ask != nil && !c.Joined() {
			_ = backoff.Sleep(ctx, 50*time.Millisecond) // The condition of the loop handles the end.
			continue
		}
		pause := checkInterval
		if err := h.step(ctx); err != nil && ctx.Err() == nil {
			pause = retry.Next()
			inDoubt := h.Unsettled() != nil
			if !inDoubt && !errors.Is(err, errWaiting) && !objstore.IsTemporary(err) {
				pause *= 30 // The state is served, and a store that refuses a request is likely to go on refusing it.
			}
			// A wait for peers is worth a warning only if it lasts.
			if (!logged || inDoubt != loggedDoubt) && (!errors.Is(err, errWaiting) || pause > time.Second) {
				logged, loggedDoubt = true, inDoubt
				h.warn(inDoubt, err)
			}
		} else {
			retry.Reset()
			logged = false
		}
		select {
		case <-ctx.Done():
		case <-h.wake:
		case <-time.After(pause):
		}
	}
}

// warn logs why a step has failed. Unless the home is in doubt, the state is still served.
func (h *Home) warn(inDoubt bool, err error) {
	problem := "cannot check or move the "
	if inDoubt {
		problem = "cannot tell which bucket holds the "
	}
	h.logger.Warn(problem+h.noun()+", retrying", "home", h.configured().Name(), "err", err)
}

// noun returns the words for this kind of state in messages.
func (h *Home) noun() string { return cmp.Or(h.cfg.Noun, "state") }

func (h *Home) wakeUp() {
	background.Wake(h.wake)
}

// step makes one attempt to bring the state to its configured home. It returns nil if nothing is left to do.
func (h *Home) step(ctx context.Context) error {
	ctx = objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout)
	h.acting.Lock()
	defer h.acting.Unlock()
	if c := h.cluster.Load(); !h.introduced && c.Ask != nil && c.Joined() {
		h.ask(ctx, true) // A move may have waited for this member.
		h.introduced = true
	}
	if at := h.at.Load(); at != nil && at == h.settled {
		// While its record stays the same, the state depends on no other store.
		if same, err := h.isCurrent(ctx, at); same || err != nil {
			return err
		}
	}
	s, todo := h.locate(ctx)
	if from := s.source(); todo == move {
		if err := h.mayMove(ctx, from); err != nil {
			return fmt.Errorf("%w: the %s will stay in %s until %w", errWaiting, h.noun(), from.Name(), err)
		}
		if err := h.move(ctx, from, s.configured); err != nil {
			return fmt.Errorf("cannot move the %s from %s to the configured bucket: %w", h.noun(), from.Name(), err)
		}
		s, todo = h.locate(ctx)
		h.ask(ctx, true)
	}
	if todo == add {
		if err := h.addRemainder(ctx, s); err != nil {
			return fmt.Errorf("cannot move the %s from %s to the configured bucket: %w",
				h.noun(), s.remainder.Name(), err)
		}
		s, todo = h.locate(ctx)
		h.ask(ctx, true)
	}
	if todo != stay {
		return cmp.Or(h.Unsettled(), ctx.Err(), errOvertaken)
	}

	home, err := h.claim(ctx, s)
	if err != nil {
		return err
	}
	// The position counts as unchecked, because a peer may have moved the state since the survey.
	at := &position{bucket: s.configured.Bucket, record: home, unread: s.configured.err}
	h.deciding.Lock()
	h.enterLocked(at)
	h.deciding.Unlock()
	if home.State == stateHome {
		err = h.collect(ctx, s, &home)
	}
	if home.State == stateHome && !h.cfg.Transient {
		err = errors.Join(err, h.point(ctx, s, &home))
	}
	if err == nil {
		h.settled = at
	}
	return err
}

func (h *Home) locate(ctx context.Context) (*survey, action) {
	h.deciding.Lock()
	defer h.deciding.Unlock()
	return h.locateLocked(ctx)
}
