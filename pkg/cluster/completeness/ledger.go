package completeness

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"logstore/pkg/cluster/rpc"
	"logstore/pkg/ring"
)

const (
	// lease is how long the answer to a ping, or a refused connection, keeps a report current. It is three periods of
	// pings, so that a busy machine loses no lease. It bounds the wait of a push for a peer that cannot be told.
	lease = 3 * time.Second
	// longestRead is how long a placement that has ended is kept for the reads that began before.
	longestRead = time.Hour
	// settlePeriod is the time between two checks whether the lines of placements are in the bucket.
	settlePeriod = 15 * time.Second
)

// Config is the configuration of a Ledger.
type Config struct {
	// Self is the ID of this member.
	Self string
	// Tokenless is the address of this member if it holds no lines, else empty.
	Tokenless string
	// Factor is the replication factor.
	Factor int
	// Horizon is the time after which a running member has put a line, and its index rows, into the bucket.
	Horizon time.Duration
	// AwaitFor is how long a dead member is expected back after the ring has removed it. It is at most Horizon.
	AwaitFor time.Duration
	// ExcludedZones are the zones whose members take no writes.
	ExcludedZones []string
	// File keeps the placements that have no hints, and the departures, for the next run. Empty: they are not kept.
	File string
}

// Peers is the failure detector. rpc.Pool implements it.
type Peers interface {
	// PeerState returns the state of the member at an address. It may wait for a probe.
	PeerState(ctx context.Context, addr string) rpc.PeerState
	// Health returns the health of the member without waiting.
	Health(addr string) rpc.Health
	// Refuses reports whether the member rejects the calls of this one.
	Refuses(addr string) bool
	// Ping exchanges reports with the member. The error wraps rpc.ErrNotRunning if the connection is refused.
	Ping(ctx context.Context, addr string) error
}

// Deps are the dependencies of a Ledger.
type Deps struct {
	// Members appends the members of the ring that have not left, this one among them if it holds lines.
	Members func(dst []ring.Member) []ring.Member
	// Tokenless returns the members that only read the lines of others; it may be nil.
	Tokenless func() []ring.Member
	// Changed returns a channel that is closed at the next change of the ring.
	Changed func() <-chan struct{}
	Peers   Peers
	// Stored returns for each member that answers a time before which all lines that it received are safe.
	Stored func(ctx context.Context) map[string]time.Time
	// Died is called when a peer is found dead, before a read relies on its report. It must not call the Ledger.
	Died func()
	Log  *slog.Logger
}

// Ledger is what one member knows about the replicas of acknowledged writes. It is safe for concurrent use.
type Ledger struct {
	cfg     Config
	deps    Deps
	started time.Time
	// disk is a random text that is saved in the file, by which peers notice that the disk was replaced.
	disk string

	// readingUntil is the age of the ledger until which this member counts as one that reads.
	readingUntil atomic.Int64
	// syncing orders the readers of the ring, and saving the writers of the file.
	syncing sync.Mutex
	saving  sync.Mutex

	mu sync.Mutex
	// members is the ring as of the last sync.
	members []ring.Member
	// peers has what is known of other members, by ID.
	peers map[string]*peer
	// tokenless has the time at which this member last answered a ping of a member without lines, by its address.
	tokenless map[string]time.Time
	// departed has the members that have left the ring within the horizon, by ID.
	departed map[string]departure
	// own has the placements for which this member answers; version counts their changes.
	own     map[Key]*exposure
	version uint64
	// ended has the placements of all members that have ended lately.
	ended map[Key]endedPlacement
	// changed is set if the file is out of date, and unsaved if the last attempt to write it has failed.
	changed bool
	unsaved bool
	// diskSaved is set if the file has disk.
	diskSaved  bool
	witnessing witnessing
	// leasesSince is when this process began to answer pings.
	leasesSince time.Time
}

// departure describes a member that has left the ring.
type departure struct {
	zone string
	at   time.Time
	// dead is set if the member did not leave by itself, and its lines may not be safe yet.
	dead bool
	// crashed is set if the member did not leave by itself, so that its disk may have lines. givenUp is set if an
	// operator has said that it does not come back (absent.go).
	crashed bool
	givenUp bool
}

// endedPlacement is a placement with the time at which this member learned of its end.
type endedPlacement struct {
	Placement
	at time.Time
}

// New returns a ledger with the placements of the last run.
func New(cfg Config, deps Deps) *Ledger {
	now := time.Now()
	l := &Ledger{
		cfg:         cfg,
		deps:        deps,
		started:     now,
		peers:       map[string]*peer{},
		tokenless:   map[string]time.Time{},
		departed:    map[string]departure{},
		own:         map[Key]*exposure{},
		ended:       map[Key]endedPlacement{},
		leasesSince: now,
	}
	l.load()
	l.sync()
	l.save()
	return l
}

// Run follows the ring, and ends the placements whose lines are safe, until ctx ends.
func (l *Ledger) Run(ctx context.Context) error {
	l.mu.Lock()
	l.leasesSince = time.Now()
	l.mu.Unlock()
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { l.runSettle(ctx) })
	for {
		changed := l.deps.Changed()
		l.sync()
		l.save()
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

// Expected returns on how many members, and in how many zones, a write is expected to be sooner or later: the
// replication factor, or fewer if the ring has had fewer for as long as the horizon.
func (l *Ledger) Expected() (members, zones int) {
	seen := make([]string, 0, 8)
	count := func(zone string) {
		if slices.Contains(l.cfg.ExcludedZones, zone) {
			return
		}
		members++
		if !slices.Contains(seen, zone) {
			seen = append(seen, zone)
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range l.members {
		count(l.members[i].Zone)
	}
	for id, d := range l.departed {
		if !strings.HasSuffix(id, lostDisk) {
			count(d.zone)
		}
	}
	return min(l.cfg.Factor, members), min(l.cfg.Factor, len(seen))
}

// sync reads the ring, records who has left it, and returns its members, which must not be modified.
func (l *Ledger) sync() []ring.Member {
	l.syncing.Lock()
	defer l.syncing.Unlock()
	members := l.deps.Members(nil)
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	before := l.members
	l.members = members
	for i := range before {
		if m := &before[i]; !m.Self && !l.listedLocked(m.ID) {
			l.departLocked(m, now)
		}
	}
	for i := range members {
		m := &members[i]
		if _, back := l.departed[m.ID]; back {
			delete(l.departed, m.ID)
			l.changed = true
		}
		if m.Healthy && !m.Self {
			l.peerLocked(m.ID).wasHealthy = true
		}
	}
	maps.DeleteFunc(l.departed, func(_ string, d departure) bool { return now.Sub(d.at) > l.cfg.Horizon })
	maps.DeleteFunc(l.ended, func(_ Key, e endedPlacement) bool { return now.Sub(e.at) > longestRead })
	maps.DeleteFunc(l.tokenless, func(_ string, leased time.Time) bool { return now.Sub(leased) > lease })
	maps.DeleteFunc(l.peers, func(id string, p *peer) bool {
		return now.Sub(p.observed) > lease && now.Sub(p.leased) > lease && !l.listedLocked(id)
	})
	return members
}

// listedLocked reports whether a member is in the ring.
func (l *Ledger) listedLocked(id string) bool {
	return slices.ContainsFunc(l.members, func(m ring.Member) bool { return m.ID == id })
}

// departLocked records that a member has left the ring, and adopts its placements. The ring removes only unhealthy
// members, so a healthy one has left by itself.
func (l *Ledger) departLocked(m *ring.Member, now time.Time) {
	p := l.peerLocked(m.ID)
	l.adoptLocked(p.report.Exposed, now)
	p.report.Exposed, p.report.Disk = nil, ""
	if m.Healthy {
		l.endLocked(func(e *exposure) bool { return slices.Contains(e.Members, m.ID) })
	}
	renamed := len(m.Tokens) > 0 && slices.ContainsFunc(l.members, func(other ring.Member) bool {
		return slices.Equal(other.Tokens, m.Tokens)
	})
	// A member that is known only from the last run may have left long ago. The peers report it if it has not.
	if !renamed && p.wasHealthy {
		l.departed[m.ID] = departure{zone: m.Zone, at: now, dead: !m.Healthy, crashed: !m.Healthy}
		l.changed = true
	}
}
