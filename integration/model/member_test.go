//go:build linux

package model

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing/synctest"
	"time"

	"logstore/pkg/api"
	"logstore/pkg/app"
	"logstore/pkg/config"
)

// member is a machine of the cluster: an address and a disk, on which one process runs after the other.
type member struct {
	index int
	ip    netip.Addr
	disk  disk
	// process is nil while the member is down.
	process *process
	// full is set while another program fills the disk, and leave is what that program leaves free.
	full  bool
	leave int64
	// knows is the number of delete requests that the member has surely seen.
	knows int
	// lostReplicas is set from the loss of the member's disk, or its removal by hand, until all lines are flushed.
	lostReplicas bool
	// mayHaveLeftLines is set from the beginning of a stop until it ends without an error in the log, or the member has
	// started again.
	mayHaveLeftLines bool
	// started and config are the start time and the configuration of the last process.
	started  time.Time
	config   *config.Config
	settings Settings
	edition  int
	// wasAlone is set while the member may have unflushed lines from its time as a single store.
	wasAlone bool
	// renames counts the changes of the name, and copies the reboots and the returns of the disk to its snapshot.
	renames  int
	copies   int
	snapshot *snapshot

	// The network's mutex guards bucketFault.
	bucketFault string
}

func addressOf(member int) netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, byte(10 + member)}) }

var clientAddress = addressOf(200)

func (m *member) String() string { return fmt.Sprint("m", m.index, strings.Repeat("x", m.renames)) }

// serving reports whether a client may expect an answer from the member.
func (m *member) serving() bool {
	if m.process == nil || m.process.stopping {
		return false
	}
	frozen, _, _, _ := m.process.condition()
	return !frozen
}

// process is one run of the store.
type process struct {
	world    *world
	member   *member
	endpoint *endpoint
	term     *term
	logs     *syncedLogs
	cancel   context.CancelFunc
	stopping bool
	// leavesLines is set once the log says that the stop leaves lines on the disk.
	leavesLines atomic.Bool
	// ended is closed when the process has ended or was killed.
	ended chan struct{}
	// localCaches are the names of the caches in the process.
	localCaches []string
	// frozenAt and thawedAt are the ends of the last freeze.
	frozenAt, thawedAt time.Time
}

// condition returns the state of the process, the fault of its bucket, and a channel that is closed when they change.
func (p *process) condition() (frozen, dead bool, bucketFault string, changed <-chan struct{}) {
	n := p.world.net
	n.mu.Lock()
	defer n.mu.Unlock()
	return p.endpoint.frozen, p.endpoint.dead, p.member.bucketFault, n.changed
}

// Write adds a line of the process's log to the trace.
func (p *process) Write(line []byte) (int, error) {
	if _, dead, _, _ := p.condition(); !dead {
		p.noteLog(line)
		p.world.trace("%s %s", p.member, line[:len(line)-1])
	}
	return len(line), nil
}

// start runs a process on the member's disk. It does not wait until the process is ready.
func (w *world) start(m *member, alone bool) {
	if w.cfg.Labelling && w.cfg.labelRulesPath == "" {
		w.writeLabelRules()
	}
	text, err := w.cfg.file(m, w.bucketDir(m), alone)
	w.must(err)
	setup := w.load(m, text)
	m.started, m.config = time.Now(), setup.Config
	if w.cfg.NoWAL && !m.settings.NoWAL {
		w.loseWAL(m, walRemoved)
	}
	m.settings, m.edition, m.mayHaveLeftLines = w.cfg.Settings, w.edition, false
	w.launch(m, setup, w.oracle.currentTerm())
}

// load reads the text of a member's configuration file.
func (w *world) load(m *member, text []byte) *config.Setup {
	file := filepath.Join(w.dir, m.String()+".yaml")
	w.must(os.WriteFile(file, text, 0o600))
	setup, err := config.Load([]string{"-config.file=" + file}, os.LookupEnv)
	w.must(err)
	return setup
}

// launch runs a process with a configuration, whose settings of expiry are those of a term.
func (w *world) launch(m *member, setup *config.Setup, t *term) {
	p := &process{world: w, member: m, endpoint: &endpoint{net: w.net, ip: m.ip}, ended: make(chan struct{})}
	p.logs = newSyncedLogs(m.disk)
	env := app.Environment{
		Network:    p.endpoint,
		OpenBucket: p.openBucket,
		NewCache:   p.newCache,
		TokenRand:  rand.New(rand.NewPCG(w.seed, uint64(m.index+100*m.renames))),
		WALPlace:   m.place(),
		WALFiles:   p.logs,
	}
	store, err := app.NewIn(env, setup, api.BuildInfo{}, p)
	if err != nil {
		p.exited(err)
		w.replaceDisk(m)
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	p.cancel, m.process = cancel, p
	p.term = t
	p.term.processStarts()
	go func() {
		err := store.Run(ctx)
		w.atRest(func() {
			if m.process == p {
				p.exited(err)
				m.mayHaveLeftLines = err != nil || p.leavesLines.Load()
				w.killAtRest(m)
			}
		})
	}()
}

// exited judges a process that has ended by itself. Only a full disk is an excuse for that.
func (p *process) exited(err error) {
	p.world.trace("%s exits: %v", p.member, err)
	if !p.stopping && !p.member.full {
		p.world.fail(crashed, "%s has ended by itself: %v", p.member, err)
	}
}

// atRest runs fn while all other goroutines are blocked. So fn sees no file half written, and it may change the world
// from any goroutine.
func (w *world) atRest(fn func()) {
	w.resting <- struct{}{}
	defer func() { <-w.resting }()
	synctest.Wait()
	fn()
}

// killAtRest ends a process as kill -9 does. Goroutines cannot be killed, so the process loses its network and its
// bucket, the member goes on with a copy of the disk, and the goroutines stop where nobody sees them.
func (w *world) killAtRest(m *member) {
	p := m.process
	if p == nil {
		return
	}
	w.replaceDisk(m)
	if m.settings.NoWAL {
		w.loseReplicas(m)
	}
	m.process = nil
	p.term.processEnds()
	p.endpoint.kill()
	p.cancel()
	close(p.ended)
}

func (w *world) replaceDisk(m *member) {
	next, err := newDisk(w.dir, w.cfg.DiskMB<<20)
	w.must(err)
	w.must(m.disk.copyTo(next))
	if m.disk = next; m.full {
		w.must(next.fill(m.leave))
	}
}

// freeze holds up all requests of a process and to it, as SIGSTOP does. Its timers still fire.
func (w *world) freeze(m *member, frozen bool) {
	if p := m.process; p != nil {
		w.net.change(func() {
			if frozen && !p.endpoint.frozen {
				p.frozenAt = time.Now()
			} else if !frozen && p.endpoint.frozen {
				p.thawedAt = time.Now()
			}
			p.endpoint.frozen = frozen
		})
	}
}

// sleptThrough reports whether the deadline of a context passed during a freeze that has just ended. In a process that
// is really frozen, the work that set such a deadline begins only after the thaw.
func (p *process) sleptThrough(ctx context.Context) bool {
	deadline, ok := ctx.Deadline()
	return ok && deadline.After(p.frozenAt) && deadline.Before(p.thawedAt) && time.Since(p.thawedAt) < time.Second
}
