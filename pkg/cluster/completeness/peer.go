package completeness

import (
	"encoding/json"
	"slices"
	"time"

	"logstore/pkg/cluster/rpc"
)

// report is what a member says about the writes that it has acknowledged.
type report struct {
	ID string `json:"id"`
	// Started and Version order the reports of a member: the start of its process in nanoseconds, and a counter.
	Started int64  `json:"started"`
	Version uint64 `json:"version,omitempty"`
	// Factor is the member's replication factor. It is 0 for a member of an earlier release, which sends no report.
	Factor  int         `json:"factor"`
	Exposed []Placement `json:"exposed,omitempty"`
	// Disk identifies the disk of the member. It is empty if the member has not saved it.
	Disk string `json:"disk,omitempty"`
	// Unsaved is set if the member could not write its placements to its disk.
	Unsaved bool `json:"unsaved,omitempty"`
	// Hinted is set if a member of an earlier release has hints: any member may have the only replica of a line.
	Hinted bool `json:"hinted,omitempty"`
}

// message is the payload of a ping and of its answer. pkg/cluster/rpc/FORMAT.md describes it.
type message struct {
	report
	// Tokenless is the address of a member that holds no lines. It acknowledges no write, so its report is ignored.
	Tokenless string `json:"tokenless,omitempty"`
	// Dead has the current reports of dead members, and Departed the members that have left the ring. Only answers
	// have them.
	Dead     []deadReport     `json:"dead,omitempty"`
	Departed []departedReport `json:"departed,omitempty"`
}

// deadReport is the last report of a member, whose connection was refused Age ago.
type deadReport struct {
	report
	Age time.Duration `json:"age"`
}

// departedReport is a departure that was Age ago.
type departedReport struct {
	ID      string        `json:"id"`
	Zone    string        `json:"zone,omitempty"`
	Dead    bool          `json:"dead,omitempty"`
	Crashed bool          `json:"crashed,omitempty"`
	GivenUp bool          `json:"given_up,omitempty"`
	Age     time.Duration `json:"age"`
}

// peer is what is known of another member.
type peer struct {
	report report
	// observed is when the last ping was sent that the member answered, or the last connection that it refused. dead
	// is set in the second case.
	observed time.Time
	dead     bool
	// unbroken is set if the member has answered, and each refusal since has followed within the lease.
	unbroken bool
	// leased is when this member last answered a ping of the peer.
	leased time.Time
	// unwatched is set if this member has left pings out since the last answer. If the peer dies then, reads wait for
	// its report from a witness until awaitedUntil.
	unwatched    bool
	awaitedUntil time.Time
	// wasHealthy is set if this process has seen the member healthy in the ring.
	wasHealthy bool
}

// current reports whether the report has the placements of all writes that the member has acknowledged. At the
// very end of the lease the member may have acknowledged one already.
func (p *peer) current(now time.Time) bool {
	return p != nil && p.unbroken && now.Sub(p.observed) < lease
}

// addTo adds the report of a member of the ring to the facts of a read. p is nil if nothing is known.
func (p *peer) addTo(f *facts, now time.Time) {
	if !p.current(now) {
		f.uninformed = true
		return
	}
	f.exposed = append(f.exposed, p.report.Exposed...)
	if p.report.Factor > 0 {
		f.factor = min(f.factor, p.report.Factor)
		return
	}
	f.factor, f.zoned = min(f.factor, 2), false
	f.uninformed = f.uninformed || p.report.Hinted
}

func (l *Ledger) peerLocked(id string) *peer {
	p := l.peers[id]
	if p == nil {
		p = &peer{}
		l.peers[id] = p
	}
	return p
}

var _ rpc.Witness = (*Ledger)(nil)

// Question returns the payload of a ping: the report of this member.
func (l *Ledger) Question() []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	return encode(&message{report: l.reportLocked(), Tokenless: l.cfg.Tokenless})
}

// Answer takes the report of the member that pings, and returns the payload of the answer, which is a lease.
func (l *Ledger) Answer(question []byte) []byte {
	var theirs message
	valid := json.Unmarshal(question, &theirs) == nil && theirs.ID != ""
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if valid && theirs.Tokenless != "" {
		l.tokenless[theirs.Tokenless] = now
	} else if valid {
		p := l.peerLocked(theirs.ID)
		p.leased = now
		l.offerLocked(p, &theirs.report, now)
	}
	m := message{report: l.reportLocked(), Tokenless: l.cfg.Tokenless}
	for id, p := range l.peers {
		if p.dead && p.current(now) && l.listedLocked(id) {
			m.Dead = append(m.Dead, deadReport{report: p.report, Age: now.Sub(p.observed)})
		}
	}
	for id, d := range l.departed {
		m.Departed = append(m.Departed, departedReport{
			ID:      id,
			Zone:    d.zone,
			Dead:    d.dead,
			Crashed: d.crashed,
			GivenUp: d.givenUp,
			Age:     now.Sub(d.at),
		})
	}
	return encode(&m)
}

// Answered takes the answer to a ping that was sent at the time asked.
func (l *Ledger) Answered(addr string, asked time.Time, hints uint64, answer []byte) {
	var m message
	earlier := json.Unmarshal(answer, &m) != nil || m.ID == ""
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if earlier {
		for _, id := range l.atLocked(addr) {
			l.answeredLocked(&report{ID: id, Hinted: hints > 0}, asked, now)
		}
		return
	}
	if m.Tokenless != "" {
		return
	}
	l.answeredLocked(&m.report, asked, now)
	for i := range m.Dead {
		d := &m.Dead[i]
		if p := l.peerLocked(d.ID); !p.current(now) {
			l.deps.Died()
			l.offerLocked(p, &d.report, now)
			p.observed, p.dead, p.unbroken = asked.Add(-d.Age), true, true
		}
	}
	for _, d := range m.Departed {
		if _, known := l.departed[d.ID]; !known && d.Age < l.cfg.Horizon && !l.listedLocked(d.ID) {
			l.departed[d.ID] = departure{zone: d.Zone, at: asked.Add(-d.Age), dead: d.Dead, crashed: d.Crashed}
			l.changed = true
		}
		if d.GivenUp {
			l.giveUpLocked(d.ID)
		}
	}
}

// Refused records that a connection, which was opened at the time asked, was refused.
func (l *Ledger) Refused(addr string, asked time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range l.atLocked(addr) {
		p := l.peerLocked(id)
		if asked.Before(p.observed) {
			continue
		}
		if !p.dead {
			l.deps.Died()
			if p.unwatched {
				p.awaitedUntil = time.Now().Add(witnessLag)
			}
		}
		p.observed, p.dead, p.unbroken = asked, true, p.current(time.Now())
	}
}

// atLocked returns the IDs of the peers that have an address.
func (l *Ledger) atLocked(addr string) (ids []string) {
	for i := range l.members {
		if m := &l.members[i]; m.Addr == addr && !m.Self {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// answeredLocked takes the report with which a member has answered. The latest answer is of the running process, even
// if the clock of the member has gone back since its last start.
func (l *Ledger) answeredLocked(r *report, asked, now time.Time) {
	p := l.peerLocked(r.ID)
	latest := !asked.Before(p.observed)
	if latest && r.Started != p.report.Started {
		l.replaceLocked(p, r, now)
	} else {
		l.offerLocked(p, r, now)
	}
	if latest {
		p.observed, p.dead, p.unbroken = asked, false, true
		p.unwatched = false
	}
}

// offerLocked takes a report unless a later one is known.
func (l *Ledger) offerLocked(p *peer, r *report, now time.Time) {
	if r.Started > p.report.Started || r.Started == p.report.Started && r.Version >= p.report.Version {
		l.replaceLocked(p, r, now)
	}
}

// replaceLocked replaces the report of a peer. If the peer has restarted without its placements, they are adopted.
func (l *Ledger) replaceLocked(p *peer, r *report, now time.Time) {
	if p.report.Unsaved && r.Started != p.report.Started {
		l.adoptLocked(p.report.Exposed, now)
	}
	if p.report.Disk != "" && r.Disk != "" && r.Disk != p.report.Disk {
		l.loseDiskLocked(p, now)
	}
	for _, old := range p.report.Exposed {
		key := old.Key()
		if !slices.ContainsFunc(r.Exposed, func(e Placement) bool { return e.Key() == key }) {
			l.ended[key] = endedPlacement{Placement: old, at: now}
		}
	}
	p.report = *r
}

// lostDisk follows the ID of a member in the ID of a departure that stands for its former disk.
const lostDisk = " (former disk)"

// loseDiskLocked records that a peer has started with another disk. The former disk is like a dead member that the
// ring has removed.
func (l *Ledger) loseDiskLocked(p *peer, now time.Time) {
	l.adoptLocked(p.report.Exposed, now)
	for i := range l.members {
		if m := &l.members[i]; m.ID == p.report.ID {
			l.departed[m.ID+lostDisk], l.changed = departure{zone: m.Zone, at: now, dead: true}, true
		}
	}
}

// reportLocked returns the report of this member.
func (l *Ledger) reportLocked() report {
	r := report{ID: l.cfg.Self, Started: l.started.UnixNano(), Version: l.version, Factor: l.cfg.Factor}
	r.Unsaved = l.unsaved
	if l.diskSaved {
		r.Disk = l.disk
	}
	for _, e := range l.own {
		r.Exposed = append(r.Exposed, e.Placement)
	}
	return r
}

// encode returns the JSON of a value that consists of texts and numbers.
func encode(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return b
}
