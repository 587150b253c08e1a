package completeness

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/logql"
	"logstore/pkg/ring"
)

// Read is one read of all members. It is safe for concurrent use.
type Read struct {
	ledger  *Ledger
	began   time.Time
	fetches *logql.FetchStats

	mu     sync.Mutex
	absent []absentee
	// silent is set if an absent member may be running.
	silent bool
}

// Begin starts a read, which records its facts in fetches. It must be called before the first member is asked. A read
// that misses no member costs nothing else.
func (l *Ledger) Begin(fetches *logql.FetchStats) *Read {
	l.readingUntil.Store(int64(time.Since(l.started) + busyFor))
	return &Read{ledger: l, began: time.Now(), fetches: fetches}
}

// Miss reports that the read goes on without a member. err is the member's error, nil if it was known to be down. Miss
// returns whether the answer may lack lines now. It may wait for pings.
func (r *Read) Miss(ctx context.Context, m *ring.Member, err error) (incomplete bool) {
	peers := r.ledger.deps.Peers
	a := absentee{id: m.ID, zone: m.Zone, failing: m.Healthy || err != nil, erred: err != nil}
	a.rejects = rpc.Refused(err) || peers.Refuses(m.Addr)
	silent := !m.Self && peers.PeerState(ctx, m.Addr) == rpc.Unresponsive
	r.ledger.inform(ctx)

	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.ContainsFunc(r.absent, func(b absentee) bool { return b.id == m.ID }) {
		r.absent = append(r.absent, a)
	}
	r.silent = r.silent || silent
	f := r.ledger.facts(r.absent, r.began)
	f.uninformed = f.uninformed || r.silent
	found := judge(&f)
	found.record(r.fetches)
	return found.incomplete()
}

// Asks reports the members that the read asks. A member that is still looking for the others has only itself to ask,
// or nobody, and does not know whom it misses.
func (r *Read) Asks(members []ring.Member) {
	if len(members) == 0 || len(members) == 1 && members[0].State == ring.Pending {
		finding{unreplicated: true}.record(r.fetches)
	}
}

// Now returns the verdict on a read that would begin now and miss the members that are down.
func (l *Ledger) Now(ctx context.Context) Verdict {
	r := l.Begin(&logql.FetchStats{})
	members := l.deps.Members(nil)
	for i := range members {
		if m := &members[i]; !m.Self && l.deps.Peers.PeerState(ctx, m.Addr) != rpc.Up {
			r.Miss(ctx, m, nil)
		}
	}
	return Of(r.fetches)
}

// Holds reports whether answers may lack lines because of the members that are unhealthy in the ring. The ring then
// keeps these members longer. Holds does not call the ring.
func (l *Ledger) Holds() bool {
	var absent []absentee
	l.mu.Lock()
	for i := range l.members {
		if m := &l.members[i]; !m.Healthy {
			absent = append(absent, absentee{id: m.ID, zone: m.Zone})
		}
	}
	l.mu.Unlock()
	f := l.facts(absent, time.Now())
	return judge(&f).incomplete()
}

// refresh pings the members that answer, if a report is not current: their own, or one that they may pass on.
func (l *Ledger) refresh(ctx context.Context) {
	members := l.sync()
	l.mu.Lock()
	now := time.Now()
	informed := !slices.ContainsFunc(members, func(m ring.Member) bool {
		return !m.Self && !l.peers[m.ID].current(now)
	})
	l.mu.Unlock()
	if informed {
		return
	}
	cluster.Each(ctx, members, func(ctx context.Context, m ring.Member) error {
		if m.Self || l.deps.Peers.Health(m.Addr) == rpc.Unavailable {
			return nil
		}
		return l.deps.Peers.Ping(ctx, m.Addr) // after an error the report stays as it is
	})
}

// facts gathers the facts of a read that began at a time. A placement that has ended since still counts: the read may
// have asked its new holder too early.
func (l *Ledger) facts(absent []absentee, began time.Time) facts {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	f := facts{factor: l.cfg.Factor, zoned: true, absent: slices.Clone(absent)}
	for _, e := range l.own {
		f.exposed = append(f.exposed, e.Placement)
	}
	for _, e := range l.ended {
		if e.at.After(began) {
			f.exposed = append(f.exposed, e.Placement)
		}
	}
	for id, d := range l.departed {
		id = strings.TrimSuffix(id, lostDisk)
		if d.dead && !slices.ContainsFunc(f.absent, func(a absentee) bool { return a.id == id }) {
			f.absent = append(f.absent, absentee{id: id, zone: d.zone, removed: true})
		}
	}
	for i := range l.members {
		if m := &l.members[i]; !m.Self {
			l.peers[m.ID].addTo(&f, now)
		}
	}
	return f
}
