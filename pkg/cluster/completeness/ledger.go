package completeness

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"logstore/pkg/cluster/rpc"
	"logstore/pkg/cluster/watermark"
	"logstore/pkg/objstore"
	"logstore/pkg/ring"
	"logstore/pkg/wal"
)

// Config is the configuration of a Ledger.
type Config struct {
	// Self is this member, and Writes is set if it takes pushes.
	Self   ring.Member
	Writes bool
	// Cluster is the cluster label. A record with another label counts only if its member is in the ring.
	Cluster string
	// Factor is the replication factor, and ZoneAware is set if replicas belong in different zones.
	Factor    int
	ZoneAware bool
	// AcceptUnrecorded (logstore.accept_unrecorded_writes) lets no write wait for the record of its placement.
	AcceptUnrecorded bool
	// StaysInRing is set if a member that stops does not unregister.
	StaysInRing bool
	// Horizon is the time after which a running member has put a line, and its index rows, into the bucket.
	Horizon time.Duration
	// AwaitFor is how long a dead member is expected back after the ring has removed it. It is at most Horizon.
	AwaitFor time.Duration
	// ExcludedZones are the zones whose members take no writes.
	ExcludedZones []string
	// File keeps the placements that have no hints, and the departures, for the next run. Empty: they are not kept.
	File string
}

// Peers is the failure detector. It only says whom to ask. rpc.Pool implements it.
type Peers interface {
	// Health returns the health of the member at an address without waiting.
	Health(addr string) rpc.Health
	// Refuses reports whether the member rejects the calls of this one.
	Refuses(addr string) bool
}

// Deps are the dependencies of a Ledger.
type Deps struct {
	// Members appends the members of the ring that have not left, this one among them if it holds lines.
	Members func(dst []ring.Member) []ring.Member
	// Changed returns a channel that is closed at the next change of the ring.
	Changed func() <-chan struct{}
	Peers   Peers
	// Lokis returns the addresses at which Loki runs in the cluster. It may be nil.
	Lokis func() []string
	// Bucket has the register. It is nil for a process that forms no cluster.
	Bucket objstore.Bucket
	// WAL is the identity of the write-ahead log. It must be open before Register.
	WAL *wal.Identity
	// Watermarks asks the members which of their lines are in the bucket. Watermark tells that of this member.
	Watermarks func(ctx context.Context) watermark.Marks
	Watermark  func() time.Time
	// MaxAhead returns how far in the future the timestamp of a pushed line may be at present. It may be nil.
	MaxAhead func() time.Duration
	// Flushed is called when the bucket may have index files that were not announced to this member, before a read
	// relies on them. Lost is called when a member outside the ring is found. Neither may call the Ledger.
	Flushed func()
	Lost    func()
	Log     *slog.Logger
}

// Ledger is what one member knows about the replicas of acknowledged writes. It is safe for concurrent use.
type Ledger struct {
	cfg     Config
	deps    Deps
	started time.Time

	// listing runs list, which replaces view. publishing runs publish, which owns publication and entering.
	// entering is set from a view that lacks this member until one that has it.
	listing     *sharedCall
	view        atomic.Pointer[view]
	publishing  *sharedCall
	publication publication
	entering    bool
	// collected has the keys of collectedView whose objects are removed. Both belong to Run.
	collected     map[string]bool
	collectedView *view
	// lastMissed is the result of missedSigns at the last tick, and belongs to Run. alert counts the ticks at which the
	// record is still written because of that, and reviews the checks that Review has asked for.
	lastMissed []string
	alert      atomic.Int32
	reviews    atomic.Int32

	// syncing orders the readers of the ring, and saving the writers of the file.
	syncing sync.Mutex
	saving  sync.Mutex

	mu sync.Mutex
	// disk is a random text that is saved in the file, by which peers notice that the disk was replaced. Only the runs
	// of publishing change disk and author, and read them without the lock.
	disk   string
	author author
	// walLost is set from LoseWAL until the member has another disk.
	walLost bool
	// spread, continues and outlived are the fields of these names in the record, and origin is that of the note.
	spread    spread
	continues []string
	outlived  []string
	origin    origin
	// absences says since when the records of observed have been absent. restarted is set if a peer has a new process
	// that may have lost the disk of its last one.
	absences  map[author]time.Time
	restarted bool
	// members is the ring as of the last sync, and listed has the same members by ID. observed is the view of that
	// sync.
	members  []ring.Member
	listed   map[string]*ring.Member
	observed *view
	// handOverAt is when a peer last handed lines over. It is zero once this member has flushed them.
	handOverAt time.Time
	// transferred is set once this member has transferred something, and transferExposed if it went to too few peers.
	transferred     bool
	transferExposed bool
	// finished is the field of that name in the record. It is replaced, never changed.
	finished []process
	// unfinished has the unfinished stops whose disks are not back, sorted. It is replaced, never changed.
	// ownStop has this process once it has begun to stop (unfinished.go).
	unfinished []process
	ownStop    []process
	// aheadMillis is the field of that name in the record.
	aheadMillis int64
	// stopSeenAt is when this member last added to these lists by itself. An older view may lack the records.
	stopSeenAt time.Time
	// joined is set once this member has been active in the ring.
	joined bool
	// wasHealthy has the members of the ring that this process has seen healthy.
	wasHealthy map[string]bool
	// departed has the members and the disks that have left the ring within the horizon.
	departed map[string]departure
	// registered has the IDs of the other members in the last listing of the register, which may be from an earlier
	// run. It is nil if there was none. hasRecord is set once this process has begun its first record.
	registered []string
	hasRecord  bool
	// forgetting has the IDs of the members that are given up, but not yet in the register.
	forgetting map[string]bool
	// own has the placements for which this member answers. version counts the changes of its record, and ends is the
	// field of that name in the record. lastEnd is when a placement last ended.
	own     map[Key]*exposure
	version uint64
	ends    uint64
	lastEnd time.Time
	left    bool
	// published is the version that the register has, and publishedAt the time when it was written.
	published   uint64
	publishedAt time.Time
	// firstPublishedAt is when this process wrote its first record.
	firstPublishedAt time.Time
	// visibleAt is when all views from before this member entered the register have expired.
	visibleAt time.Time
	// changed is set if the file is out of date.
	changed bool
}

// New returns a ledger with the placements of the last run.
func New(cfg Config, deps Deps) *Ledger {
	l := &Ledger{
		cfg:        cfg,
		deps:       deps,
		started:    time.Now(),
		spread:     cfg.spread(),
		wasHealthy: map[string]bool{},
		departed:   map[string]departure{},
		forgetting: map[string]bool{},
		own:        map[Key]*exposure{},
	}
	l.listing, l.publishing = newSharedCall(listTimeout, l.list), newSharedCall(publishTimeout, l.publish)
	l.view.Store(&view{})
	l.load()
	l.noteAhead()
	l.author = authorOf(cfg.Self.ID, l.disk)
	l.sync()
	l.save()
	return l
}

// Run follows the ring, keeps the register up to date, and ends the placements whose lines are safe, until ctx ends.
func (l *Ledger) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	if l.deps.Bucket != nil {
		wg.Go(func() { l.runRegister(ctx) })
	}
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
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.expectedLocked()
}

func (l *Ledger) expectedLocked() (members, zones int) {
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
	for i := range l.members {
		count(l.members[i].Zone)
	}
	for name, d := range l.departed {
		if name == d.id {
			count(d.zone)
		}
	}
	return min(l.cfg.Factor, members), min(l.cfg.Factor, len(seen))
}

// Members returns the members of the ring, without those that the register shows to have left.
func (l *Ledger) Members() []ring.Member {
	return slices.DeleteFunc(l.deps.Members(nil), l.view.Load().hasLeft)
}

// sync brings the departures up to date with the ring and the view. It returns the result of Members, which must not be
// modified.
func (l *Ledger) sync() []ring.Member {
	l.syncing.Lock()
	defer l.syncing.Unlock()
	members, v := l.deps.Members(nil), l.view.Load()
	members = slices.DeleteFunc(members, v.hasLeft)
	l.mu.Lock()
	defer l.mu.Unlock()
	before := l.members
	l.members = members
	if v == l.observed && slices.EqualFunc(before, members, func(a, b ring.Member) bool {
		return a.ID == b.ID && a.Incarnation == b.Incarnation && a.Healthy == b.Healthy && a.State == b.State
	}) {
		return members
	}
	l.listed, l.observed = make(map[string]*ring.Member, len(members)), v
	for i := range members {
		m := &members[i]
		l.listed[m.ID], l.wasHealthy[m.ID] = m, l.wasHealthy[m.ID] || m.Healthy
	}
	if self := l.listed[l.cfg.Self.ID]; self != nil && self.State == ring.Active && !l.joined {
		l.joined = true
		l.Review()
	}
	var unfinished []process
	for i := range before {
		m := &before[i]
		now := l.listed[m.ID]
		if now != nil && l.endedWhileLeaving(m, now) {
			unfinished = append(unfinished, process{ID: m.ID, Incarnation: m.Incarnation})
		}
		switch {
		case now == nil && !m.Self:
			l.departLocked(v, m)
		case now == nil:
		case now.Incarnation != m.Incarnation && v.recordOf(now) == nil:
			l.restarted = true
		case !m.Self && now.State == ring.Active && m.State != ring.Active:
			l.restarted = true // Its replay may have found the log damaged.
		}
	}
	known := len(l.departed)
	maps.DeleteFunc(l.departed, func(name string, _ departure) bool { return l.listed[name] != nil })
	l.changed = l.changed || len(l.departed) != known
	l.noteFinishedLocked(v)
	l.noteUnfinishedLocked(v, unfinished)
	l.observeLocked(v)
	l.boundStopsLocked(v)
	l.noteAbsencesLocked(v)
	l.noteRegisteredLocked(v)
	return members
}
