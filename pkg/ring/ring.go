package ring

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/background"
)

// Errors of Forget and Run.
var (
	// ErrUnknown is returned for a member that is not in the ring.
	ErrUnknown = errors.New("no such member")
	// ErrAlive is returned for a member that cannot be removed because it is alive: it would join again at once.
	ErrAlive = errors.New("the member is alive")
	// ErrTaken is returned if another live process has the member's ID.
	ErrTaken = errors.New("duplicate instance ID")
)

// Ring is the view that one process has of all members, and its own membership. It is safe for concurrent use.
type Ring struct {
	cfg         Config
	log         *slog.Logger
	lost        func()
	holds       func(addr string) bool
	metrics     *metrics
	incarnation uint64
	meta        []byte   // of the gossip node
	keptOnDisk  []uint32 // the tokens of the last run
	gossip      *gossip  // nil: single member
	dirty       chan struct{}
	activated   chan struct{} // closed by Activate
	activate    func()
	contested   chan memberEntry // entries with this member's ID by another process

	snapshot atomic.Pointer[snapshot]
	// writing is the last snapshot in which this member accepts pushes; nil before the first.
	writing atomic.Pointer[snapshot]

	mu        sync.Mutex
	tokenRand *rand.Rand
	state     state // of all members; of this one once claimed is set
	self      memberEntry
	claimed   bool        // this member's entry was announced
	leaving   bool        // Leave was called
	holding   bool        // StayListed was called
	ready     time.Time   // when this member became ACTIVE
	rival     memberEntry // entry with this member's ID from before claim; its Body.Version is 0 if there is none
	watch     map[string]*watched
	few       time.Time // since when there are fewer members than replicas; zero: there are enough
	fewLogged bool
	jobless   time.Time     // since when no member takes jobs; zero: one does
	changed   chan struct{} // closed when the snapshot changes
	gone      bool          // a member has left since the last snapshot
	// savedMembers and savedLabel are the other members and the cluster label in the file.
	savedMembers []memberEntry
	savedLabel   string
	unproved     map[process]*unprovedProcess
}

// Deps are the dependencies of a ring.
type Deps struct {
	Registerer prometheus.Registerer // nil: no metrics
	Log        *slog.Logger          // nil: none
	// Lost is called when a member has left, was removed or is unhealthy, before reads continue without it; also if it
	// joined and left between two snapshots, and when a Loki has stopped. It is called under a lock of the ring and must
	// not call the ring. It may be nil.
	Lost func()
	// Holds reports whether the member at an address, which is down, may have unreplicated data. It must not call the
	// ring. nil: none has.
	Holds func(addr string) bool
	// TokenRand draws the member's tokens. nil: a generator with a random seed.
	TokenRand *rand.Rand
}

// incarnationRandomBits is the number of random bits that follow the time in an incarnation.
const incarnationRandomBits = 20

// New returns the ring of a process in state PENDING. It starts and announces nothing: Run does. With gossip it
// resolves the members to join, for at most a few seconds, to determine the address to advertise to them.
func New(cfg Config, deps Deps) (*Ring, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("cannot create the ring: %w", err)
	}
	if !cfg.Roles.Has(Write) {
		cfg.TokensFile, cfg.MembersFile, cfg.MinReady = "", "", 0
	}
	r := &Ring{
		cfg: cfg, log: deps.Log, lost: deps.Lost, holds: deps.Holds, dirty: make(chan struct{}, 1), activated: make(chan struct{}), contested: make(chan memberEntry, 1),
		state: state{}, watch: map[string]*watched{}, changed: make(chan struct{}),
		unproved: map[process]*unprovedProcess{},
	}
	if r.log == nil {
		r.log = slog.New(slog.DiscardHandler)
	}
	if r.tokenRand = deps.TokenRand; r.tokenRand == nil {
		r.tokenRand = newRand()
	}
	r.activate = sync.OnceFunc(func() { close(r.activated) })
	now := time.Now()
	r.incarnation = uint64(now.UnixMilli())<<incarnationRandomBits | newRand().Uint64N(1<<incarnationRandomBits)
	tokens := loadTokens(cfg.TokensFile, r.log)
	r.keptOnDisk = tokens
	r.self = memberEntry{ID: cfg.ID, Body: memberDesc{
		Version: uint64(now.UnixMilli()), Incarnation: r.incarnation, Registered: uint64(now.UnixMilli()), Addr: cfg.Addr,
		HTTPAddr: cfg.HTTPAddr, Zone: cfg.Zone, Build: cfg.Build, Tokens: tokens,
	}, Beat: uint64(now.UnixMilli())}
	if cfg.Gossip != nil {
		r.gossip = newGossip(*cfg.Gossip, r)
		var err error
		if r.gossip.host, err = r.gossip.advertised(context.Background()); err != nil {
			return nil, err
		}
		r.setHost(r.gossip.host.String())
		if proof := cfg.Keys.Prove(r.self.process().claim()...); proof != "" {
			r.self.Body.Build += proofSeparator + proof
		}
		r.meta = appendMeta(&r.self, cfg.Roles)
		if err := r.checkMeta(); err != nil {
			return nil, err
		}
		r.loadMembers()
	} else if len(tokens) == 0 {
		r.self.Body.Tokens = generateTokens(nil, nil, cfg.NumTokens, r.tokenRand)
	}
	r.mu.Lock()
	r.publishLocked()
	r.mu.Unlock()
	r.metrics = newMetrics(deps.Registerer, r)
	return r, nil
}

// Activate is called when the process can accept pushes: the member becomes ACTIVE as soon as its life cycle allows.
func (r *Ring) Activate() {
	r.activate()
	if r.gossip == nil {
		r.moveTo(Active, nil)
	}
}

// Leave is called when the process accepts no more pushes: the member becomes LEAVING. It is queried until it has left.
func (r *Ring) Leave() {
	r.mu.Lock()
	r.leaving = true
	r.mu.Unlock()
	r.moveTo(Leaving, nil)
}

// StayListed keeps the member in the ring after its end, as a dead one that queries report as missing: it may have
// unreplicated data.
func (r *Ring) StayListed() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.holding = true
}

// Run runs the member's life cycle until ctx ends; the member then leaves, and gossip has propagated that when Run
// returns. It fails with ErrTaken if another live process has the member's ID.
func (r *Ring) Run(ctx context.Context) error {
	if r.gossip == nil {
		<-ctx.Done()
		r.Leave()
		return nil
	}
	return r.runLifecycler(ctx)
}

// Rejoin makes gossip try to reach missing members now instead of after its backoff.
func (r *Ring) Rejoin() {
	if r.gossip == nil {
		return
	}
	background.Wake(r.gossip.again)
}

// Self returns this member.
func (r *Ring) Self() Member {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.selfLocked(time.Now())
}

// Members returns all members with tokens that have not left, sorted by ID.
func (r *Ring) Members() []Member { return r.Readable(nil) }

// Readable appends all members that a read must query to dst, sorted by ID: those in any state but LEFT, including this
// one if it has the role Write. One that is not Healthy will probably not answer; a read that misses no more than RF-1
// of them is still complete.
func (r *Ring) Readable(dst []Member) []Member {
	n := len(dst)
	dst = append(dst, r.snapshot.Load().members...)
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := n; i < len(dst); i++ {
		if m := &dst[i]; m.Self {
			m.Heartbeat = time.Now()
		} else if w := r.watch[m.ID]; w != nil {
			m.Heartbeat = w.seen
		}
	}
	return dst
}

// Healthy returns the number of members that accept pushes, at least 1 for this process.
func (r *Ring) Healthy() int { return max(1, r.snapshot.Load().writers) }

// Replicas appends the replica set of a token to dst: the first members for the token that accept pushes, as many as
// the replication factor, in different zones with ZoneAware. They are fewer if not so many members accept pushes, and
// none if no member does. The first is the token's owner.
func (r *Ring) Replicas(dst []Member, token uint32) []Member {
	return r.snapshot.Load().replicas(dst, token)
}

// Walk yields every member that accepts pushes once: the replica set of the token first, then the members to fail over
// to, in order.
func (r *Ring) Walk(token uint32) iter.Seq[Member] {
	v := r.snapshot.Load()
	return func(yield func(Member) bool) {
		for m := range v.walk(token) {
			if !yield(*m) {
				return
			}
		}
	}
}

// Owner returns the first replica of the streams of a token; false if no member accepts pushes.
func (r *Ring) Owner(token uint32) (Member, bool) {
	if m := r.snapshot.Load().owner(token); m != nil {
		return *m, true
	}
	return Member{}, false
}

// Changed returns a channel that is closed at the next change of the snapshot.
func (r *Ring) Changed() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed
}

// Ready returns why this member does not accept pushes, or nil. It ignores the health of other members, which is no
// reason to take this one out of service, too.
func (r *Ring) Ready() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.gossip == nil {
		return nil
	}
	if r.isTokenless() && r.self.Body.State == Pending {
		return errNoWriter
	}
	if s := r.self.Body.State; s != Active {
		return fmt.Errorf("the member %s is %s in the ring", r.cfg.ID, s)
	}
	if wait := r.cfg.MinReady - time.Since(r.ready); wait > 0 {
		return fmt.Errorf("waiting for %s after being ready", r.cfg.MinReady)
	}
	return nil
}

// Forget removes a dead member from the ring. Its streams have moved to others already; reads no longer report it as
// missing.
func (r *Ring) Forget(id string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	e, ok := r.state[id]
	if r.isOwn(id) {
		return fmt.Errorf("cannot forget %q: %w", id, ErrAlive)
	}
	if !ok || e.Body.Version == 0 || e.Body.State == Left {
		return fmt.Errorf("cannot forget %q: %w", id, ErrUnknown)
	}
	if r.memberLocked(e, time.Now()).Healthy {
		return fmt.Errorf("cannot forget %q: %w", id, ErrAlive)
	}
	r.forgetLocked(e)
	r.publishLocked()
	r.touch() // the members file is saved as well
	return nil
}
