package completeness

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/cluster/rpc"
	"logstore/pkg/logql"
	"logstore/pkg/ring"
)

// Read is one read of all members. It is safe for concurrent use.
type Read struct {
	ledger  *Ledger
	request Ticket
	began   time.Time
	fetches *logql.FetchStats
	members []ring.Member
	// outside are the members that have lines, but are not in the ring.
	outside []absentee
	// before is the view from before the first member was asked. current is set if it was listed for the request.
	before  *view
	current bool

	mu     sync.Mutex
	absent []absentee
	// incomplete is set if the answer may lack lines.
	incomplete bool
}

// Ticket returns the mark of a request that begins now. The reads of a request share their listings of the register.
func (l *Ledger) Ticket() Ticket { return l.listing.ticket() }

// Begin starts a read of a request, which records its facts in fetches. The read has to ask the members that Members
// returns. Begin lists the register if a member is known to be missing, and else if the view is too old. The read
// wants no line with a timestamp before startNanos.
func (l *Ledger) Begin(ctx context.Context, request Ticket, startNanos int64, fetches *logql.FetchStats) *Read {
	r := &Read{ledger: l, request: request, began: time.Now(), fetches: fetches}
	var err error
	if l.deps.Bucket != nil {
		// A read that misses no member does not wait for a bucket that fails. The ledger tries again by itself.
		if len(l.missed()) > 0 || l.view.Load().expired() && l.listing.err() == nil {
			err = l.listing.since(ctx, request)
			r.current = err == nil
		}
	}
	l.sync()
	l.mu.Lock()
	r.members, r.before, r.outside = l.members, l.observed, l.outsideLocked()
	r.outside = slices.DeleteFunc(r.outside, func(a absentee) bool {
		return a.gap && !l.gapReachesLocked(a.id, startNanos)
	})
	l.mu.Unlock()
	if len(r.members) == 0 || len(r.members) == 1 && r.members[0].State == ring.Pending {
		// The member is still looking for the others, and does not know whom it misses.
		r.record(finding{unreplicated: true})
	}
	if l.BesideLoki() {
		r.record(finding{besideLoki: true})
	}
	for i := range r.members {
		// Nothing says where the lines of a leaving member without a record go, or that this member is told of them.
		if m := &r.members[i]; r.current && m.State == ring.Leaving && !m.Self && r.before.recordOf(m) == nil {
			r.absent = append(r.absent, absentee{id: m.ID, zone: m.Zone})
		}
	}
	if len(r.absent)+len(r.outside) > 0 {
		r.judgeLocked(r.before, err)
	}
	return r
}

// BesideLoki reports whether Loki runs in the cluster, so that all answers and tails may lack lines.
func (l *Ledger) BesideLoki() bool { return l.deps.Lokis != nil && len(l.deps.Lokis()) > 0 }

// outsideLocked returns the departures and gaps that a read goes without. A member may be there twice.
func (l *Ledger) outsideLocked() (outside []absentee) {
	for _, a := range l.gapsLocked() {
		if a.gap {
			outside = append(outside, a)
		}
	}
	for name, d := range l.departed {
		if d.dead || d.mayRun() {
			outside = append(outside, absentee{
				id:      d.id,
				zone:    d.zone,
				outside: true,
				removed: !d.mayRun(),
				former:  name != d.id,
			})
		}
	}
	return outside
}

// Members returns the members of the ring. They must not be modified.
func (r *Read) Members() []ring.Member { return r.members }

// Miss reports that the read goes on without a member. err is the member's error, nil if it was known to be down. Miss
// may wait for the bucket.
func (r *Read) Miss(ctx context.Context, m *ring.Member, err error) {
	l := r.ledger
	a := absentee{id: m.ID, zone: m.Zone, erred: err != nil, rejects: rpc.Refused(err) || l.deps.Peers.Refuses(m.Addr)}
	after := r.before
	var unlisted error
	if l.deps.Bucket != nil && !r.current {
		unlisted, after = l.listing.since(ctx, r.request), l.view.Load()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.ContainsFunc(r.absent, func(b absentee) bool { return b.id == m.ID }) {
		r.absent = append(r.absent, a)
	}
	r.judgeLocked(after, unlisted)
}

// Incomplete reports whether the answer may lack lines, by the members that were missed so far.
func (r *Read) Incomplete() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.incomplete
}

// judgeLocked applies the rule. after is a view that was listed for the request, unless that listing has failed.
func (r *Read) judgeLocked(after *view, unlisted error) {
	f := r.ledger.facts(r.members, r.absent, r.outside, r.before, after)
	f.uninformed = f.uninformed || unlisted != nil
	r.record(judge(&f))
}

func (r *Read) record(found finding) {
	found.record(r.fetches)
	r.incomplete = r.incomplete || found.incomplete()
}

// Version returns a number that has to be part of the data version of a cached result, or 0 if there is none. It stands
// for the lines that the missing members have put into the bucket, which no write counter of the other members shows.
func (r *Read) Version() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	var version uint64
	for _, a := range r.absent {
		version += xxhash.Sum64String(a.id)
	}
	if version == 0 && len(r.before.byID) <= len(r.members) {
		return 0
	}
	return version + r.ledger.view.Load().ends()
}

// RecentTicket is Ticket for callers that ask again and again. Their reads use a view for as long as a read that misses
// no member does.
func (l *Ledger) RecentTicket() Ticket {
	if last := l.listing.last.Load(); last.err == nil && !l.view.Load().expired() {
		return last.number - 1
	}
	return l.Ticket()
}

// Holds reports whether answers may lack lines because of the members that are unhealthy in the ring. The ring then
// keeps these members longer. Holds calls neither the ring nor the bucket.
func (l *Ledger) Holds() bool {
	l.mu.Lock()
	members, v, outside := l.members, l.observed, l.outsideLocked()
	l.mu.Unlock()

	// The question is what answers would lack after the removal of these members.
	var healthy []ring.Member
	uninformed := l.listing.err() != nil
	for _, m := range members {
		if m.Healthy {
			healthy = append(healthy, m)
			continue
		}
		outside = append(outside, absentee{id: m.ID, zone: m.Zone})
		uninformed = uninformed || v.recordOf(&m) == nil
	}
	f := l.facts(healthy, nil, outside, v, v)
	f.uninformed = f.uninformed || uninformed
	return judge(&f).incomplete()
}
