//go:build linux

package model

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"time"

	"logstore/pkg/objstore/objstoretest"
)

// flushTime is the time in which a calm member flushes its memory and uploads the index.
const flushTime = 8 * time.Second

// world is a cluster with all that is around it, and the model that judges it.
type world struct {
	seed     uint64
	cfg      *Config
	oracle   *oracle
	dir      string
	net      *memNetwork
	s3       map[string]*objstoretest.Memory
	bucket   bucketServer
	unsynced unsyncedObjects
	redis    sync.Map
	client   *http.Client
	members  []*member
	verbose  bool
	// resting is the semaphore of atRest.
	resting chan struct{}
	// finish reports the result and ends the process.
	finish func(Result)

	result    Result
	shortcuts shortcutCounts
	// disturbed is when a fault began or ended last.
	disturbed time.Time
	episode   episode
	// race is the second client, nil while there is none.
	race *race
	// endBusy ends the client of opBusy. It is nil while there is none.
	endBusy func()
	// flushed is set while all lines that were ever pushed are in the bucket.
	flushed bool
	// sure are the weakest settings under which lines outside the bucket were placed.
	sure      Settings
	deadNames []*deadName
	// mayHaveGap is set from the loss of a disk on which a stop may have left lines, until an operator has looked.
	mayHaveGap bool
	nonce      int
	// edition counts the changes of the expiry and of the periods.
	edition int
	// bucketName is the bucket of the processes that start now, and wasAstray is set once that was the wrong bucket.
	bucketName string
	wasAstray  bool
	// items has what clients were told about rule groups and saved queries.
	items itemVersions
	// neighbour is the other cluster, and backup the last backup. Both are nil until there is one.
	neighbour *member
	backup    *backup
}

// run runs a history in a synctest bubble. It does not return: finish ends the process.
func run(h *History, dir string, finish func(Result)) {
	time.Sleep(time.Until(h.Config.Start))
	w := &world{
		seed:       h.Seed,
		cfg:        &h.Config,
		sure:       h.Config.Settings,
		oracle:     newOracle(h),
		dir:        dir,
		bucketName: rightBucket,
		net:        newMemNetwork(h.Config.Latency),
		episode:    newEpisode(),
		items:      itemVersions{},
		s3: map[string]*objstoretest.Memory{
			rightBucket:     objstoretest.NewMemory(),
			wrongBucket:     objstoretest.NewMemory(),
			neighbourBucket: objstoretest.NewMemory(),
		},
		bucket: bucketServer{
			written: map[objectID]time.Time{},
			removed: map[string]bool{},
			flushes: map[string]time.Time{},
		},
		unsynced: unsyncedObjects{synced: map[objectID][]byte{}},
		verbose:  os.Getenv(envTrace) != "",
		resting:  make(chan struct{}, 1),
		finish:   finish,
		result:   Result{Counts: map[string]int{}},
	}
	clients := &endpoint{net: w.net, ip: clientAddress}
	w.client = &http.Client{
		Transport: &http.Transport{DialContext: clients.DialContext, DisableKeepAlives: true, DisableCompression: true},
		Timeout:   70 * time.Second,
	}
	for i := range w.cfg.processes() {
		d, err := newDisk(dir, w.cfg.DiskMB<<20)
		w.must(err)
		w.members = append(w.members, &member{index: i, ip: addressOf(i), disk: d})
	}
	if w.cfg.Alone != nil {
		w.runAlone(w.cfg.Alone)
	}
	w.startAll()
	w.disturbed = time.Time{}
	for i, op := range h.Ops {
		w.result.Op = i
		w.trace("== %d %s", i, op)
		w.apply(op)
	}
	w.result.Op = len(h.Ops)
	w.trace("== the bucket alone")
	w.checkBucket()
	w.result.Counts["virtual seconds"] = int(time.Since(w.cfg.Start).Seconds())
	w.reportShortcuts()
	finish(w.result)
}

func (w *world) trace(format string, args ...any) {
	if w.verbose {
		fmt.Fprintln(os.Stderr, time.Now().UTC().Format("15:04:05.000"), fmt.Sprintf(format, args...))
	}
}

func (w *world) fail(violation, format string, args ...any) {
	w.result.Violation, w.result.Message = violation, fmt.Sprintf(format, args...)
	w.finish(w.result)
}

func (w *world) must(err error) {
	if err != nil {
		_, file, line, _ := runtime.Caller(1)
		w.fail(broken, "%s:%d: %v", filepath.Base(file), line, err)
	}
}

func (w *world) count(what string) { w.result.Counts[what]++ }

func (w *world) apply(op Op) {
	if !slices.Contains(racedKinds, op.Kind) {
		w.endRace()
	}
	if w.cfg.concernsGivenUp(op) {
		return
	}
	if slices.Contains(busyKinds, op.Kind) {
		w.applyBusy(op)
		return
	}
	switch op.Kind {
	case opRace:
		w.startRace(op)
	case opSleep:
		time.Sleep(op.Sleep)
	case opSettle:
		w.settle()
	case opTrap:
		w.setTrap(op)
	case opAwait:
		for end := time.Now().Add(2 * compactionInterval); w.bucket.armed() && time.Now().Before(end); {
			time.Sleep(time.Second)
		}
		w.bucket.setTrap(nil)
	case opLoseBundles:
		w.loseBundles()
	case opForget:
		w.forget(op.Members)
	case opFlush:
		w.flush(op.Members)
	case opRecall:
		w.recall(op)
	case opCheck:
		w.checkAll()
	case opCheckState:
		w.checkState()
	case opPush, opAsk, opAlert, opTail, opDelete, opSqueeze, opSave, opCancel:
		w.request(op)
	case opStart:
		w.startMembers(op.Members)
	case opRetire:
		w.retire(w.members[op.Members[0]])
	case opReboot:
		w.reboot(op)
	case opPowerFailure:
		w.failPower()
	case opScaleDown:
		w.scaleDown(op.Members, op.Fault)
	case opStartAll:
		w.startAll()
	case opStopAll:
		w.stopAll(opStop)
	case opConfigure:
		w.configure(*op.Settings)
	case opExpiry:
		w.changeExpiry(*op.Expiry)
	case opAddPeriod:
		w.addPeriod(*op.Period)
	case opDropPeriod:
		w.dropPeriod()
	case opEmpty:
		w.emptyOldStore(op)
	case opNeighbour:
		w.startNeighbour(op)
	case opBackUp:
		w.backUp()
	case opRehearseBackup:
		w.rehearseBackup(op)
	case opRestoreBackup:
		w.restoreBackup(op)
	case opDamageChunk:
		w.damageChunk(op)
	case opLoseDay:
		w.loseDay(op)
	case opMoveBucket:
		w.moveBucket(op)
	case opRestoreDays:
		w.restoreDays(op)
	case opRollOut:
		w.rollOut(op.Fault)
	case opNight:
		w.passNight()
	case opWrongBucket:
		w.useWrongBucket(op)
	case opSnapshot:
		w.atRest(func() { w.snapshotAtRest(w.members[op.Members[0]]) })
	case opStop, opKill, opWipe:
		w.collectMetrics(op.Members)
		w.atRest(func() { w.injectAtRest(op) })
	default:
		w.atRest(func() { w.injectAtRest(op) })
	}
}

// request does what a client does, if any member serves.
func (w *world) request(op Op) {
	m, writer := w.serving(op.Members[0]), w.writer(op.Members[len(op.Members)-1])
	switch {
	case m == nil, writer == nil && (op.Kind == opPush || op.Kind == opTail):
	case op.Kind == opPush:
		w.pushAs(writer, op.Batch, op.Fault)
	case op.Kind == opTail:
		w.tail(m, writer, op.Batch)
	case op.Kind == opAlert:
		w.alert(m, tenants[0], searchRules)
	case op.Kind == opSqueeze:
		w.squeeze(m, op.Batch)
	case op.Kind == opDelete:
		w.delete(m, op.Query)
	case op.Kind == opSave:
		w.save(m, *op.Item, op.N)
	case op.Kind == opCancel:
		w.cancel(m)
	case op.Query.Kind == kindLogs || op.Query.Kind == kindRange || op.Query.Kind == kindInstant:
		w.askAs(m, op.Query, op)
		w.askVariant(m, op)
	default:
		w.askNames(m, op.Query, op.N)
		w.askVariant(m, op)
	}
}

// serving returns the first member from an index on that serves, nil if none does.
func (w *world) serving(from int) *member {
	for i := range w.members {
		if m := w.members[(from+i)%len(w.members)]; m.serving() {
			return m
		}
	}
	return nil
}

// injectAtRest begins or ends a fault.
func (w *world) injectAtRest(op Op) {
	if w.race != nil && w.race.disturbed.IsZero() {
		w.race.disturbed = time.Now()
	}
	if !w.isHarmless(op) {
		w.disturb(op)
	}
	switch op.Kind {
	case opPartition:
		w.partition(op)
	case opSlow:
		w.slowDown(op)
	}
	for _, i := range op.Members {
		switch m := w.members[i]; op.Kind {
		case opKill:
			w.killAtRest(m)
		case opWipe:
			w.wipeAtRest(m)
		case opLoseWAL, opRestore, opRename:
			w.operateAtRest(m, op)
		case opStop:
			if m.serving() {
				w.oracle.mayTransfer()
				m.process.stopping, m.mayHaveLeftLines = true, true
				m.process.cancel()
			}
		case opFreeze, opThaw:
			w.freeze(m, op.Kind == opFreeze)
		case opBucket:
			w.net.change(func() { m.bucketFault = op.Fault })
		case opFill:
			m.full, m.leave, w.oracle.diskWasFull = true, int64(op.N)<<10, true
			w.must(m.disk.fill(m.leave))
		case opFree:
			m.full = false
			w.must(m.disk.free())
		}
	}
}

func (w *world) setTrap(op Op) {
	w.bucket.setTrap(&trap{object: op.Object, skip: op.N, after: op.After, spring: func(p *process) {
		w.atRest(func() {
			if p.member.process == p {
				w.trace("the trap springs: %s %s", op.Fault, p.member)
				w.count("traps sprung")
				w.injectAtRest(Op{Kind: op.Fault, Members: []int{p.member.index}})
			}
		})
	}})
}

// startMembers starts those that are down. A member that is stopping gets time to end, as from a service manager.
func (w *world) startMembers(indexes []int) {
	for _, i := range indexes {
		m := w.members[i]
		if p := m.process; p != nil && p.stopping {
			select {
			case <-p.ended:
			case <-time.After(time.Minute):
				w.atRest(func() { w.killAtRest(m) })
			}
		}
		if m.process == nil && w.cfg.isReader(i) {
			w.startReader(m)
		} else if m.process == nil {
			w.disturb(Op{Kind: opStart, Members: []int{i}})
			w.start(m, w.cfg.Members == 1)
		}
	}
}

func (w *world) indexes() []int {
	indexes := make([]int, len(w.members))
	for i := range indexes {
		indexes[i] = i
	}
	return indexes
}

// startAll starts all members that are down, and waits until they are ready and see each other.
func (w *world) startAll() {
	w.startMembers(w.indexes())
	end := time.Now().Add(2 * time.Minute)
	for _, m := range w.members {
		w.awaitReady(m, end)
	}
	time.Sleep(3 * time.Second)
}

func (w *world) awaitReady(m *member, end time.Time) {
	for {
		r := w.send(m, "", http.MethodGet, "/ready", nil, nil)
		if r.status == http.StatusOK {
			return
		}
		if time.Now().After(end) {
			w.fail(unavailable, "%s does not become ready: %s", m, r)
		}
		time.Sleep(time.Second)
	}
}

// stopAll stops or kills all members, and waits for their end.
func (w *world) stopAll(kind string) {
	w.apply(Op{Kind: kind, Members: w.indexes()})
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	for _, m := range w.members {
		if p := m.process; p != nil {
			select {
			case <-p.ended:
			case <-ctx.Done():
				w.fail(unavailable, "%s does not stop", m)
			}
		}
	}
}

// settle ends all faults and waits until the cluster is calm.
func (w *world) settle() {
	w.bucket.setTrap(nil)
	if w.hasFault() {
		for _, kind := range []string{opPartition, opSlow, opThaw, opBucket, opFree} {
			op := Op{Kind: kind}
			if kind != opPartition && kind != opSlow {
				op.Members = w.indexes()
			}
			w.atRest(func() { w.injectAtRest(op) })
		}
		w.startAll()
		w.settleNames()
		w.acceptGaps()
	}
	time.Sleep(time.Until(w.disturbed.Add(calmAfter)))
	for _, l := range w.oracle.all {
		l.straggler = false
	}
	w.allKnowDeletes()
	w.findProcessed()
}

func (w *world) flush(indexes []int) {
	wasCalm := w.calm()
	for _, i := range indexes {
		if m := w.members[i]; m.serving() {
			w.send(m, "", http.MethodPost, "/flush", nil, nil)
		}
	}
	if len(indexes) == w.cfg.Members && wasCalm && !w.bucket.armed() {
		time.Sleep(flushTime)
		if w.flushed = w.calm() && w.race == nil; w.flushed {
			w.noteFlushOfAll()
		}
	}
}

// checkBucket ends a history. It stops the cluster and starts one process on an empty disk, so that all lines have to
// come from the bucket. That process checks them again when all work of the compactor is done. Then the objects
// themselves are examined.
func (w *world) checkBucket() {
	w.apply(Op{Kind: opSettle})
	lastFault, rolledOut := w.disturbed, w.isRolledOut()
	w.stopAll(opStop)
	if w.endBusy != nil {
		w.endBusy()
	}
	m := w.members[0]
	if w.cfg.Bucket != "local" {
		var err error
		m.disk, err = newDisk(w.dir, w.cfg.DiskMB<<20)
		w.must(err)
	}
	w.cfg.wasCluster = w.cfg.Members > 1
	w.members, w.cfg.Members, w.cfg.Backends, w.cfg.Readers = w.members[:1], 1, 0, 0
	w.deadNames = nil
	w.startAll()
	w.disturbed = time.Time{}
	w.checkAll()
	time.Sleep(10*time.Minute + w.cfg.DeleteDelay + w.cfg.CancelPeriod)
	w.awaitOrphans(m)
	w.checkAll()
	if rolledOut {
		w.checkState()
	}
	w.checkCompactorDone()
	w.checkObjects(m, lastFault)
	w.collectMetrics(w.indexes())
}

// collectMetrics counts how often the mechanisms were at work that the answers do not show. It is called before
// the processes of these members end.
func (w *world) collectMetrics(indexes []int) {
	for _, i := range indexes {
		m := w.members[i]
		if !m.serving() {
			continue
		}
		page := w.send(m, "", http.MethodGet, "/metrics", nil, nil).body
		for _, name := range watchedMetrics {
			w.result.Counts[name] += metric(page, name)
		}
		for _, name := range m.process.localCaches {
			w.countHits(name, metric(page, fmt.Sprintf("loki_cache_hits{name=%q}", name)))
		}
	}
}
