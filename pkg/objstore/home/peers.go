package home

import (
	"context"
	"slices"
	"time"
)

// strandedFor is how long the view of a stranded peer counts if that peer never answers.
const strandedFor = time.Minute

// Cluster connects a Home with its process. The zero value is that of a store that runs alone.
type Cluster struct {
	// Joined reports whether this member knows its peers.
	Joined func() bool
	// Ask calls Home.Answer on all peers. It returns their views, and the names of the peers that have not answered.
	Ask func(ctx context.Context, own View) (views []View, silent []string)
	// Moved is called when the state is read from another store than before. It must not block, and may be nil.
	Moved func()
}

// View is what a member knows about a kind of state.
type View struct {
	Kind   string `json:"kind"`
	Member string `json:"member"`
	ID     string `json:"id"`
	Epoch  int64  `json:"epoch"`
	// Store names the store in which the state lives for this member; it is empty if the member cannot open it.
	Store string `json:"store"`
	// Stores are the stores that its configuration names, the configured home first.
	Stores []string `json:"stores"`
	Moving bool     `json:"moving,omitempty"`
	// News is set if the peers have not seen this view yet.
	News bool `json:"news,omitempty"`
}

func (h *Home) view() View {
	v := View{Kind: h.cfg.Name, Member: h.cfg.Member, Stores: h.storeNames(), Moving: h.moving.Load()}
	if at := h.position(); at != nil {
		v.ID, v.Epoch = at.ID, at.Epoch
		if at.bucket != nil {
			v.Store = at.Store
		}
	}
	return v
}

// Answer returns this member's view to a peer. If the peer has moved the state, this member follows before it answers.
func (h *Home) Answer(ctx context.Context, peer View) View {
	if at := h.position(); at != nil && peer.ID == at.ID && peer.Epoch > at.Epoch {
		h.follow(ctx, at, h.named(peer.Store))
	}
	if peer.Store == "" {
		h.stranded.Store(&strandedPeer{View: peer, called: time.Now()})
	}
	if peer.News || peer.Store == "" {
		h.wakeUp()
	}
	return h.view()
}

// strandedPeer is a peer that cannot reach the state, and that may answer no calls yet.
type strandedPeer struct {
	View
	called time.Time
}

// peerViews are the answers of the peers.
type peerViews struct {
	views  []View
	silent []string
}

// askLocked tells the peers this member's view, and returns theirs.
func (h *Home) askLocked(ctx context.Context, c *Cluster) (p peerViews) {
	if c.Ask == nil {
		return p
	}
	at, own := h.position(), h.view()
	own.News = h.announced == nil || h.announced.Store != at.Store || h.announced.Epoch != at.Epoch
	h.announced = at
	p.views, p.silent = c.Ask(ctx, own)

	// A peer that is starting calls others before it answers them, and before their rings have it. Without its view,
	// this member would carry the state away again right after it has brought the state to that peer.
	switch v := h.stranded.Load(); {
	case v == nil:
	case p.answered(v.Member) || time.Since(v.called) > strandedFor:
		h.stranded.CompareAndSwap(v, nil)
	default:
		p.views = append(p.views, v.View)
		p.silent = slices.DeleteFunc(p.silent, func(name string) bool { return name == v.Member })
	}
	return p
}

func (p *peerViews) any(is func(View) bool) bool { return slices.ContainsFunc(p.views, is) }

func (p *peerViews) answered(member string) bool {
	return p.any(func(v View) bool { return v.Member == member })
}

// choose returns the name of the store in which the state should live now: the configured home if all members agree on
// it, and otherwise a store that all members can open, preferably the present one.
func (p *peerViews) choose(own *View) string {
	candidates := []string{own.Store, own.Stores[0]}
	agreed := true
	for _, v := range p.views {
		candidates = append(candidates, v.Stores[0])
		agreed = agreed && v.Stores[0] == own.Stores[0]
	}
	for _, name := range candidates {
		unknown := func(v View) bool { return !slices.Contains(v.Stores, name) }
		if !agreed && !unknown(*own) && !p.any(unknown) {
			return name
		}
	}
	return own.Stores[0]
}

// leavesTo reports whether a peer is better placed than this member to carry the state to a store: it has begun to,
// or it has a later epoch, or it can open the present home, or its name comes first.
func (p *peerViews) leavesTo(own *View, target string) bool {
	return p.any(func(v View) bool {
		if v.Moving {
			return true
		}
		if v.ID != own.ID || v.Store == "" || v.Store == target || !slices.Contains(v.Stores, target) {
			return false
		}
		return v.Epoch > own.Epoch || v.Epoch == own.Epoch && (own.Store == "" || v.Member < own.Member)
	})
}
