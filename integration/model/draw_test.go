//go:build linux

package model

import (
	"math/rand/v2"
	"slices"
	"time"

	"logstore/pkg/logql/logqltest/refeval"
)

// drawer draws a history. Each history has only a few kinds of faults and a few windows (swarm testing), so that the
// same mechanisms meet often enough within it.
type drawer struct {
	*rand.Rand
	cfg   *Config
	logql refeval.Random
	// variety draws searches, and the contents and variants of pushes. So the faults of a seed do not depend on them.
	variety refeval.Random
	ops     []Op
	windows []int
	batches []*Batch
	// minutes has the minute of the last batch in each window.
	minutes [windows]int
	// panels are the queries of a dashboard, which are asked again and again and so meet caches and columns.
	panels  []*Query
	deletes bool
	faults  []func()
}

// newDrawer chooses the windows, the panels and the kinds of faults of a history.
func newDrawer(r *rand.Rand, h *History) *drawer {
	d := &drawer{Rand: r, cfg: &h.Config, logql: refeval.NewRandom(h.Seed), deletes: r.IntN(3) > 0}
	d.variety = refeval.NewRandom(h.Seed)
	d.variety.Rand = rand.New(rand.NewPCG(h.Seed, 9))
	d.windows = r.Perm(windows)[:2+r.IntN(2)]
	d.windows = append(d.windows, 4+r.IntN(2))
	for range 6 {
		d.panels = append(d.panels, d.query())
	}
	faults := []func(){d.restart, d.crash, d.bucketFault, d.fullDisk, d.trap, d.crashedCompactor}
	if d.cfg.Bucket != "local" {
		faults = append(faults, d.lostDisk)
	}
	if d.cfg.Members > 1 {
		faults = append(faults, d.freeze, d.partition, d.handOver, d.spareReplicas)
		faults = append(faults, d.staleLeader, d.staleLeader, d.longAbsence)
		faults = append(faults, d.partition, d.partition, d.slowLink, d.forgottenReturns)
		faults = append(faults, d.lostWAL, d.renamed)
	}
	if d.cfg.Replicas > 1 {
		faults = append(faults, d.spareReplicas, d.slowReplay, d.slowReplay)
	}
	for range 1 + r.IntN(3) {
		d.faults = append(d.faults, oneOf(r, faults...))
	}
	return d
}

func drawHistory(seed uint64) *History {
	r := rand.New(rand.NewPCG(seed, 2))
	h := &History{Seed: seed, Config: drawConfig(r, seed)}
	d := newDrawer(r, h)
	if d.cfg.Members == 1 && d.cfg.ColumnsDisk != "" && r.IntN(2) == 0 {
		d.squeeze()
	}
	if d.cfg.Members > 1 && r.IntN(4) == 0 {
		d.beginAlone()
	}
	d.push()
	operated := r.IntN(4)
	for round := range 3 + r.IntN(2) {
		d.work(6)
		if round == operated && d.cfg.Members > 1 {
			oneOf(r, d.lostWAL, d.restoredDisk, d.restoredDisk, d.replaced, d.replaced,
				d.reconfigured, d.reconfigured)()
		} else {
			oneOf(r, d.faults...)()
		}
		d.work(3)
		if r.IntN(2) == 0 {
			d.add(Op{Kind: opSettle})
		}
	}
	d.add(Op{Kind: opSettle}, Op{Kind: opCheck})
	d.refresh()
	for range 3 {
		d.lateLine()
	}
	if d.deletes {
		d.deleteCached()
	}
	d.add(Op{Kind: opFlush, Members: d.all()}, Op{Kind: opSleep, Sleep: 2 * compactionInterval}, Op{Kind: opCheck})
	d.refresh()
	d.recall()
	if d.cfg.Members > 1 && d.cfg.SkipIndexes && d.cfg.MaxBytes == "" && d.IntN(2) == 0 {
		d.crowd()
	}
	if d.cfg.Replicas > 1 && (d.cfg.Members > d.cfg.Replicas || d.IntN(3) == 0) {
		d.rollingRestart()
	}
	if d.cfg.Members > 1 && d.cfg.MaxBytes == "" && d.cfg.Retention == 0 {
		d.mergeBacklog()
	}
	if d.cfg.Bucket != "local" && d.IntN(4) == 0 {
		d.lostDisk()
	}
	d.lookAlikes()
	h.Ops = d.ops
	addTargets(h)
	return h
}

func (d *drawer) add(ops ...Op) { d.ops = append(d.ops, ops...) }

func (d *drawer) one() []int { return []int{d.IntN(d.cfg.Members)} }

func (d *drawer) all() []int { return d.Perm(d.cfg.Members) }

// some returns at least one member, and not all of them if there are several.
func (d *drawer) some() []int { return d.all()[:1+d.IntN(max(1, d.cfg.Members-1))] }

func (d *drawer) except(members []int) []int {
	return slices.DeleteFunc(d.all(), func(m int) bool { return slices.Contains(members, m) })
}

func (d *drawer) tenant() string {
	return oneOf(d.Rand, tenants[0], tenants[0], tenants[0], tenants[1])
}

func (d *drawer) window() int { return oneOf(d.Rand, d.windows...) }

func (d *drawer) sleep(choices ...time.Duration) {
	d.add(Op{Kind: opSleep, Sleep: oneOf(d.Rand, choices...)})
}

// work adds up to n things that clients do.
func (d *drawer) work(n int) {
	for range 1 + d.IntN(n) {
		switch k := d.IntN(21); {
		case k < 6:
			d.push()
		case k < 10:
			d.ask(oneOf(d.Rand, d.panels...))
		case k < 12:
			d.ask(d.query())
		case k < 13:
			d.add(Op{Kind: opCheck})
		case k < 15:
			d.add(Op{Kind: opFlush, Members: oneOf(d.Rand, d.one(), d.all())})
		case k < 16 && d.deletes:
			d.deleteCached()
		case k == 16:
			d.add(Op{Kind: opTail, Members: d.all(), Batch: d.batch(d.tenant(), liveWindow)})
		case k == 17:
			d.lateLine()
		case k == 18:
			d.race()
			d.add(Op{Kind: opFlush, Members: oneOf(d.Rand, d.one(), d.all())})
		default:
			d.sleep(100*time.Millisecond, time.Second, 5*time.Second, 20*time.Second, time.Minute)
		}
	}
}

func (d *drawer) batch(tenant string, window int) *Batch {
	b := &Batch{
		ID:       len(d.batches),
		Tenant:   tenant,
		Window:   window,
		Lines:    oneOf(d.Rand, 1, 10, 40, 40, maxBatch),
		Shuffled: d.IntN(4) == 0,
		Edges:    d.IntN(6) == 0,
		Content:  oneOf(d.variety.Rand, "", "", "", "", contentShop, contentShop, contentCrashes),
	}
	if d.IntN(8) > 0 {
		b.Minute = d.minutes[window]%int(windowSpan/time.Minute) + 1
		d.minutes[window] = b.Minute
	}
	d.batches = append(d.batches, b)
	return b
}

func (d *drawer) push() {
	variant := oneOf(d.variety.Rand, "", asOTLP, asRelease070)
	if len(d.batches) > 0 && d.IntN(6) == 0 {
		d.add(Op{Kind: opPush, Members: d.one(), Batch: oneOf(d.Rand, d.batches...), Fault: variant})
		return
	}
	d.add(Op{Kind: opPush, Members: d.one(), Batch: d.batch(d.tenant(), d.window()), Fault: variant})
}

func (d *drawer) ask(q *Query) {
	d.add(Op{Kind: opAsk, Members: d.one(), Query: q, N: 2 + d.IntN(3), Fault: untilCached})
}

// lateLine asks one member the same query before and after a push, which may go to the other members alone.
func (d *drawer) lateLine() {
	b := d.batch(d.tenant(), d.window())
	b.Lines = 1
	ask := Op{Kind: opAsk, Members: d.one(), Query: countQuery(b.Tenant, b.Window), N: 2}
	d.add(ask, Op{Kind: opPush, Members: d.one(), Batch: b}, ask)
}

// refresh asks all panels of the dashboard.
func (d *drawer) refresh() {
	for _, q := range d.panels {
		d.ask(q)
	}
}

func (d *drawer) delete(tenant string, window int) {
	q := &Query{Tenant: tenant, Window: window, Skip: oneOf(d.Rand, 0, 0, 4*time.Minute)}
	q.Until = oneOf(d.Rand, 0, 0, 0, 5*time.Minute)
	q.Text = d.logql.Selector() + oneOf(d.Rand, "", " |= `7`", " |= `level`", " != `n`", " | trace=`t1`", " |~ `[0-3]`")
	if d.cfg.Labelling {
		d.asSearch(q)
	}
	d.add(Op{Kind: opDelete, Members: d.one(), Query: q})
}

// deleteCached asks one member the same query before and after a delete request.
func (d *drawer) deleteCached() {
	b := oneOf(d.Rand, d.batches...)
	ask := Op{Kind: opAsk, Members: d.one(), Query: countQuery(b.Tenant, b.Window), N: 2}
	d.add(ask)
	d.delete(b.Tenant, b.Window)
	d.add(ask)
}

// during adds what happens while a fault lasts: the work of clients, a look at all lines, and sometimes another fault.
func (d *drawer) during() {
	d.sleep(time.Millisecond, time.Second, 10*time.Second)
	d.work(4)
	if d.IntN(2) == 0 {
		d.add(Op{Kind: opCheck})
	}
	switch d.IntN(8) {
	case 0, 1:
		oneOf(d.Rand, d.faults...)()
	case 2:
		d.sleep(90*time.Second, 6*time.Minute)
		d.add(Op{Kind: opCheck})
	}
}

// between adds a fault, what happens while it lasts, and its end. The second client may race both ends.
func (d *drawer) between(begin, end Op) {
	if d.IntN(3) == 0 {
		d.race()
	}
	d.add(begin)
	d.during()
	if d.IntN(6) == 0 {
		d.race()
	}
	d.add(end)
}

func (d *drawer) restart() {
	m := oneOf(d.Rand, d.one(), d.one(), d.all())
	d.between(Op{Kind: opStop, Members: m}, Op{Kind: opStart, Members: m})
}

func (d *drawer) crash() {
	m := oneOf(d.Rand, d.one(), d.some(), d.all())
	d.between(Op{Kind: opKill, Members: m}, Op{Kind: opStart, Members: oneOf(d.Rand, m, m, m[:1])})
}

func (d *drawer) freeze() {
	m := d.one()
	d.between(Op{Kind: opFreeze, Members: m}, Op{Kind: opThaw, Members: m})
}

func (d *drawer) bucketFault() {
	m := oneOf(d.Rand, d.one(), d.all())
	fault := oneOf(d.Rand, bucketRefuses, bucketHangs, bucketFlaky, bucketNoPuts)
	d.between(Op{Kind: opBucket, Members: m, Fault: fault}, Op{Kind: opBucket, Members: m})
}

func (d *drawer) fullDisk() {
	m := oneOf(d.Rand, d.one(), d.all())
	d.between(Op{Kind: opFill, Members: m, N: oneOf(d.Rand, 0, 0, 8, 64, 1024)}, Op{Kind: opFree, Members: m})
}

// squeeze pushes enough lines that their columns matter for a disk with little room.
func (d *drawer) squeeze() {
	window := d.window()
	d.add(Op{Kind: opSettle})
	for i := range 8 {
		b := d.batch(tenants[0], window)
		b.Lines, b.Minute = maxBatch, i+1
		d.add(Op{Kind: opPush, Members: d.one(), Batch: b})
	}
	d.add(Op{Kind: opFlush, Members: d.all()})
	d.add(Op{Kind: opSqueeze, Members: d.one(), Batch: d.batch(tenants[0], window)})
}

// trap interrupts a flush or a pass of the compactor at one of its writes.
func (d *drawer) trap() {
	d.push()
	d.add(Op{
		Kind:   opTrap,
		Fault:  oneOf(d.Rand, opKill, opKill, opFreeze),
		Object: oneOf(d.Rand, "any", "chunk", "index", "manifest", "deletes"),
		After:  d.IntN(2) == 0,
		N:      d.IntN(4),
	}, Op{Kind: opFlush, Members: d.all()}, Op{Kind: opAwait})
	d.during()
	d.add(Op{Kind: opThaw, Members: d.all()}, Op{Kind: opStart, Members: d.all()})
}

// handOver lets some members miss pushes, brings them back, and then takes the others away.
func (d *drawer) handOver() {
	absent := d.some()
	away := oneOf(d.Rand, opStop, opKill, opFreeze, opPartition)
	d.add(Op{Kind: away, Members: absent})
	d.sleep(time.Second, 10*time.Second)
	d.push()
	d.work(2)
	d.add(Op{Kind: opPartition}, Op{Kind: opThaw, Members: absent}, Op{Kind: opStart, Members: absent})
	d.sleep(time.Millisecond, 2*time.Second, 30*time.Second)
	others := d.except(absent)
	d.add(Op{Kind: oneOf(d.Rand, opKill, opKill, opStop), Members: others})
	d.sleep(time.Millisecond, 10*time.Second)
	d.add(Op{Kind: opCheck})
	d.during()
	d.add(Op{Kind: opStart, Members: others})
}

// spare returns as many members, or the members of as many zones, as the replicas can spare, and at least one.
func (d *drawer) spare() []int {
	zones := d.Perm(d.cfg.Members)
	if d.cfg.Zones {
		zones = d.Perm(3)
	}
	zones = zones[:max(1, d.cfg.Replicas-1)]
	return slices.DeleteFunc(d.all(), func(m int) bool { return !slices.Contains(zones, d.cfg.zone(m)) })
}

// spareReplicas lets spare replicas die or fall silent while pushes go to the others. No answer may have a warning.
func (d *drawer) spareReplicas() {
	away, wait := Op{Kind: oneOf(d.Rand, opKill, opFreeze, opPartition), Members: d.spare()}, silentFailOver
	if away.Kind == opKill {
		wait = failOver
	} else if away.Kind == opPartition {
		away.Fault = oneOf(d.Rand, cutDrops, cutDrops, cutRefuses, cutRefusesCalls)
	}
	push := func() {
		d.add(Op{Kind: opPush, Members: d.except(away.Members)[:1], Batch: d.batch(d.tenant(), d.window())})
	}
	d.add(Op{Kind: opSettle})
	d.push()
	d.sleep(time.Millisecond, 3*time.Second)
	d.add(away)
	if d.IntN(2) == 0 {
		push()
	}
	d.add(Op{Kind: opSleep, Sleep: wait})
	push()
	d.add(Op{Kind: opCheck})
	d.ask(oneOf(d.Rand, d.panels...))
	d.during()
	d.add(Op{Kind: opPartition}, Op{Kind: opThaw, Members: away.Members}, Op{Kind: opStart, Members: away.Members})
}

// longAbsence takes a member away until the ring has removed it, while lines that it still holds are deleted.
func (d *drawer) longAbsence() {
	m, b := d.one(), d.batch(tenants[0], d.window())
	d.add(Op{Kind: opPush, Members: d.one(), Batch: b})
	if d.IntN(2) == 0 {
		d.add(Op{Kind: opFlush, Members: m})
		d.sleep(10*time.Millisecond, 100*time.Millisecond)
	}
	d.add(Op{Kind: oneOf(d.Rand, opKill, opStop), Members: m})
	d.sleep(time.Second, 6*time.Minute)
	if d.IntN(2) == 0 {
		// These lines get hints, which outlive the process that wrote them.
		b = d.batch(b.Tenant, b.Window)
		others := d.except(m)
		d.add(Op{Kind: opPush, Members: d.one(), Batch: b})
		d.add(Op{Kind: oneOf(d.Rand, opKill, opStop), Members: others}, Op{Kind: opStart, Members: others})
		d.sleep(20 * time.Second)
	}
	d.delete(b.Tenant, b.Window)
	d.sleep(3*time.Minute, 7*time.Minute)
	d.add(Op{Kind: opSettle}, Op{Kind: opCheck})
}

// staleLeader freezes the compactor in the middle of a pass, until another member has taken over and has done work of
// its own on the same day.
func (d *drawer) staleLeader() {
	tenant, window := tenants[0], d.windows[len(d.windows)-1]
	d.add(Op{Kind: opSettle})
	for range 2 {
		d.add(Op{Kind: opPush, Members: d.one(), Batch: d.batch(tenant, window)})
		d.add(Op{Kind: opFlush, Members: d.all()}, Op{Kind: opSleep, Sleep: flushTime})
	}
	d.add(Op{
		Kind:   opTrap,
		Fault:  opFreeze,
		Object: oneOf(d.Rand, "any", "chunk", "chunk", "index", "manifest"),
		After:  d.IntN(2) == 0,
		N:      d.IntN(2),
	}, Op{Kind: opAwait})
	d.add(Op{Kind: opSleep, Sleep: 20 * time.Second}, Op{Kind: opForget})
	d.delete(tenant, window)
	d.sleep(4*time.Minute, 6*time.Minute)
	if d.IntN(3) > 0 {
		// The frozen member misses the signal. The others release the lock.
		d.add(Op{Kind: opStop, Members: d.all()}, Op{Kind: opSleep, Sleep: 20 * time.Second})
	}
	d.add(Op{Kind: opThaw, Members: d.all()})
	d.sleep(time.Second, time.Minute)
}
