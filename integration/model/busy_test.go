//go:build linux

package model

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
)

// historiesOfBusy is the number of fixed seeds of drawBusy.
const historiesOfBusy = 4

// The operations of a cluster whose pushes never pause. Each wait demands its bound only of a calm cluster.
const (
	opBusy         = "busy"          // another tenant fills chunks without a pause, until the history ends
	opFlushWait    = "flush-wait"    // POST /flush?wait=true
	opAwaitDeletes = "await-deletes" // time passes until all delete requests are processed
	opAwaitExpiry  = "await-expiry"  // time passes until the flushed lines beyond the retention are gone
	opRestart      = "restart"       // a stop or a kill, and a start with the same disk
	opAwaitRepair  = "await-repair"  // all faults end, and the survivors of a loss get time to flush
)

var busyKinds = []string{opBusy, opFlushWait, opAwaitDeletes, opAwaitExpiry, opRestart, opAwaitRepair}

// The guarantees that these operations check.
const (
	overdue       = "a wait does not end within its bound"
	needlessFlush = "members flush without need"
)

const (
	// busyTenant has the lines of opBusy. The model does not judge them.
	busyTenant = "busy"
	// Two pushes of opBusy fill a chunk, and the bucket takes longer than that to store it. So the replicas of the
	// stream always have a chunk to flush, and still keep up.
	busyPeriod  = 2 * time.Second
	busyPutTime = 5 * time.Second

	// flushWithin allows for a chunk that waits for a peer as long as it may.
	flushWithin  = 50 * time.Second
	stopWithin   = time.Minute
	repairWithin = time.Minute

	exposedMetric = "logstore_ring_lines_exposed"
	forcedMetric  = `loki_ingester_chunks_flushed_total{reason="forced"}`
)

// runBusySeeds runs the histories of drawBusy. They ask too few queries to count for the table of shortcuts.
func runBusySeeds(t *testing.T) {
	mustReach := []string{"delete requests processed", "lines seen expired", "disks lost"}
	for _, kind := range busyKinds {
		mustReach = append(mustReach, "operations: "+kind)
	}
	runSeeds(t, &shortcutTable{rows: map[string]map[string]int{}}, historiesOfBusy, drawBusy, mustReach)
}

// drawBusy draws a history in which the pushes never pause, and every member loses its replicas in turn.
func drawBusy(seed uint64) *History {
	r := rand.New(rand.NewPCG(seed, 21))
	h := &History{Seed: seed, Config: drawConfig(r, seed)}
	c := &h.Config
	c.Members = oneOf(r, 1, 2, 3, 3, 3)
	c.Settings = Settings{Replicas: min(2, c.Members)}
	c.Bucket, c.DiskMB = "s3", 256
	c.BlockSize, c.ChunkSize, c.IdlePeriod = 1<<10, 2<<10, 30*time.Minute
	c.Expiry = Expiry{Retention: 3 * day}
	d := newDrawer(r, h)
	d.windows = []int{liveWindow, 1, 2}

	steps := []func(){
		func() { d.add(Op{Kind: opRestart, Members: d.one(), Fault: oneOf(r, opStop, opKill)}) },
		func() {
			last := d.batches[len(d.batches)-1]
			d.add(Op{Kind: opPush, Members: d.one(), Batch: d.batch(d.tenant(), windows-1)})
			d.add(Op{Kind: opFlushWait, Members: d.all()})
			d.delete(last.Tenant, last.Window)
			d.add(Op{Kind: opAwaitDeletes}, Op{Kind: opAwaitExpiry})
		},
	}
	d.add(Op{Kind: opBusy}, Op{Kind: opSleep, Sleep: 3 * busyPeriod})
	for _, i := range r.Perm(len(steps)) {
		d.pushWide()
		steps[i]()
	}
	if c.Members > 1 {
		for _, m := range d.all() {
			d.pushWide()
			d.loseForGood([]int{m})
			d.add(Op{Kind: opAwaitRepair}, Op{Kind: opCheck})
		}
	}
	h.Ops = d.ops
	return h
}

// loseForGood takes the replicas of a member away in one of the ways that the others must notice.
func (d *drawer) loseForGood(m []int) {
	wipe := Op{Kind: opWipe, Members: m}
	switch d.IntN(5) {
	case 0:
		d.add(wipe)
	case 1:
		d.add(Op{Kind: opLoseWAL, Members: m, Fault: walRemoved})
	case 2:
		d.add(wipe, Op{Kind: opRename, Members: m})
	case 3:
		d.add(wipe, Op{Kind: opSleep, Sleep: 20 * time.Second}, Op{Kind: opForget, Members: m})
	default:
		d.add(Op{Kind: opBucket, Members: m, Fault: bucketNoPuts}, Op{Kind: opStop, Members: m})
		d.add(Op{Kind: opSleep, Sleep: stopWithin})
	}
}

// applyBusy applies one of the operations of this file.
func (w *world) applyBusy(op Op) {
	switch {
	case op.Kind == opBusy:
		w.startBusy()
	case op.Kind == opAwaitRepair:
		w.awaitRepair()
	case !w.calm():
		return
	case op.Kind == opFlushWait:
		w.flushAndWait(op.Members)
	case op.Kind == opRestart:
		w.restartIntact(op)
	case op.Kind == opAwaitDeletes:
		w.within(passWithin, "a delete request", func() bool { return !w.hasPendingDeletes() })
	case op.Kind == opAwaitExpiry:
		w.within(passWithin, "an expiry", w.hasExpiredOldestWindow)
	}
	w.count("operations: " + op.Kind)
}

// startBusy starts a client that sends each push to the first member that takes it.
func (w *world) startBusy() {
	if w.endBusy != nil {
		return
	}
	writers, ended := w.members[:w.cfg.Members], make(chan struct{})
	var pushes sync.WaitGroup
	w.endBusy = func() { close(ended); pushes.Wait() }
	push := func() {
		body := busyBody(2 * w.cfg.ChunkSize)
		for _, m := range writers {
			if w.send(m, busyTenant, http.MethodPost, "/loki/api/v1/push", nil, body).status == http.StatusNoContent {
				return
			}
		}
	}
	pushes.Go(func() {
		for {
			select {
			case <-time.After(busyPeriod):
				pushes.Go(push)
			case <-ended:
				return
			}
		}
	})
}

// busyStream is the only stream of busyTenant.
var busyStream = labels.FromStrings("app", "busy")

// busyBody returns a push with one line that no compression makes shorter than size.
func busyBody(size int) []byte {
	var text strings.Builder
	for range size / 8 {
		fmt.Fprintf(&text, "%016x", rand.Uint64())
	}
	const format = `{"streams":[{"stream":{"app":"busy"},"values":[[%q,%q]]}]}`
	return fmt.Appendf(nil, format, nanos(time.Now()), text.String())
}

// within lets time pass until a condition holds, and fails if that takes longer than a bound.
func (w *world) within(bound time.Duration, what string, ended func() bool) {
	for end := time.Now().Add(bound); !ended(); time.Sleep(5 * time.Second) {
		if time.Now().After(end) {
			w.fail(overdue, "%s takes more than %s", what, bound)
		}
	}
}

func (w *world) flushAndWait(indexes []int) {
	for _, i := range indexes {
		m, began := w.members[i], time.Now()
		r := w.send(m, "", http.MethodPost, "/flush", url.Values{"wait": {"true"}}, nil)
		if took := time.Since(began); r.status != http.StatusNoContent || took > flushWithin {
			w.fail(overdue, "the flush of %s ends after %s with %s", m, took, r)
		}
	}
	if len(indexes) == w.cfg.Members {
		w.noteFlushOfAll()
	}
}

func (w *world) hasPendingDeletes() bool {
	w.findProcessed()
	return slices.ContainsFunc(w.oracle.deletes, func(r *deleteRequest) bool { return r.counts() && !r.processed })
}

func (w *world) hasExpiredOldestWindow() bool {
	isDue := func(l *line) bool { return l.stored && w.oracle.selectsByAge(&w.cfg.Expiry, l) }
	return !slices.ContainsFunc(tenants, func(tenant string) bool {
		visible, _ := w.list(w.members[0], tenant, windows-1)
		return slices.ContainsFunc(visible, isDue)
	})
}

// restartIntact restarts a member with its disk, which must not make the others flush.
func (w *world) restartIntact(op Op) {
	m := w.members[op.Members[0]]
	others := slices.DeleteFunc(slices.Clone(w.members), func(other *member) bool { return other == m })
	// The barrier of a delete request flushes, too.
	mayFlush := w.hasPendingDeletes()
	before := w.sumOf(forcedMetric, others)
	w.apply(Op{Kind: op.Fault, Members: op.Members})
	w.within(stopWithin, "the stop of "+m.String(), func() bool { return m.process == nil })
	w.settle()

	if forced := w.sumOf(forcedMetric, others) - before; forced > 0 && !mayFlush {
		w.fail(needlessFlush, "the restart of %s has forced %d chunks", m, forced)
	}
}

// awaitRepair ends all faults. Afterwards each line must survive as many losses as a new line does, because it has all
// its replicas or is in the bucket.
func (w *world) awaitRepair() {
	// A member that returns after a hand-over does not know when its peers took the lines. So it takes each of them for
	// the only holder of some lines, until that peer flushes again.
	handedOver := func(m *member) bool { return m.process == nil && m.bucketFault != "" }
	if slices.ContainsFunc(w.members, handedOver) {
		for _, m := range w.members[:w.cfg.Members] {
			m.wasAlone = m.wasAlone || !handedOver(m)
		}
	}
	w.settle()
	w.within(repairWithin, "a repair", func() bool { return w.sumOf(exposedMetric, w.members) == 0 })
	for _, l := range w.oracle.all {
		if l.presence == required {
			l.replicas = w.sure.Replicas
		}
	}
}

// sumOf returns the sum of a metric over some members.
func (w *world) sumOf(name string, members []*member) (sum int) {
	for _, m := range members {
		sum += metric(w.send(m, "", http.MethodGet, "/metrics", nil, nil).body, name)
	}
	return sum
}
