//go:build linux

package model

import (
	"math/rand/v2"
	"time"
)

// The delays of histories with changes. A roll-out takes less than shortenAfter, unless the compactor's leader is
// killed. An expiry, a delete request and a roll-out together take less than undoWithin.
const (
	shortenAfter = 4 * time.Minute
	undoWithin   = 15 * time.Minute
)

// changeDrawer draws a history in which an operator changes the settings of expiry and the stores.
type changeDrawer struct {
	*drawer
	// expiry and periods are the settings after the operations so far.
	expiry  Expiry
	periods []Period
}

func drawChanges(seed uint64) *History {
	r := rand.New(rand.NewPCG(seed, 5))
	h := &History{Seed: seed, Config: drawConfig(r, seed)}
	c := &h.Config
	c.Members = min(c.Members, 3)
	c.Start = c.Start.Truncate(day).Add(12 * time.Hour)
	c.ShortenAfter, c.DeleteDelay = shortenAfter, undoWithin
	if r.IntN(2) == 0 {
		c.Expiry = Expiry{}
	}

	d := &changeDrawer{drawer: newDrawer(r, h), expiry: c.Expiry, periods: c.periods()}
	d.windows = []int{liveWindow, 2, 3, 4, 5}
	if r.IntN(2) == 0 {
		// The store has moved before. The lines of window 3 lie on both sides of the move.
		p := d.period()
		p.From = c.Start.Truncate(day).Add(-2 * day)
		c.LaterPeriods = []Period{p}
	}
	for _, window := range d.windows {
		b := d.batch(tenants[0], window)
		b.Lines, b.Minute = 40, 0
		d.add(Op{Kind: opPush, Members: d.one(), Batch: b})
	}
	d.add(Op{Kind: opFlush, Members: d.all()})

	for range 2 {
		oneOf(r, d.mistake, d.mistake, d.mistake, d.newPeriod)()
		if r.IntN(4) == 0 {
			oneOf(r, d.faults...)()
		}
	}
	if r.IntN(3) == 0 {
		d.wrongBucket()
	}
	d.add(Op{Kind: opSettle}, Op{Kind: opCheck})
	h.Ops = d.ops
	addTargets(h)
	return h
}

// otherExpiry returns settings that differ from the current ones in the retention or in a size bound.
func (d *changeDrawer) otherExpiry() Expiry {
	kinds := 2
	if len(d.periods) > 1 || d.periods[0].Store == storeDirectory {
		kinds = 4
	}

	e := d.expiry
	for e == d.expiry {
		switch kind := d.IntN(kinds); {
		case kind == 0:
			e.Retention = oneOf(d.Rand, 0, day, 2*day, 4*day)
		case kind == 1:
			e.RetentionOfA = oneOf(d.Rand, 0, day, 4*day)
		case kind == 2 && d.cfg.Bucket == "local":
			e.MaxDiskPercent = oneOf(d.Rand, 0, 80)
		default:
			e.MaxBytes = oneOf(d.Rand, "", "1KB", "1KB", "12KB")
		}
	}
	return e
}

// rollOut brings a change to all members. Sometimes clients meet members with both settings before.
func (d *changeDrawer) rollOut(change Op) {
	d.add(change)
	if d.cfg.Members > 1 && d.IntN(2) == 0 {
		m := d.one()
		d.add(Op{Kind: opStop, Members: m}, Op{Kind: opStart, Members: m}, Op{Kind: opSleep, Sleep: 6 * time.Second})
		d.deleteSome()
		d.work(2)
	}
	d.add(Op{Kind: opRollOut, Fault: oneOf(d.Rand, opStop, opStop, opKill)}, Op{Kind: opCheck})
}

// change sets the settings of expiry. One member answers the same queries before and afterwards, from its caches.
func (d *changeDrawer) change(e Expiry) {
	d.expiry = e
	asks := []Op{
		{Kind: opAsk, Members: d.one(), Query: countQuery(tenants[0], 4+d.IntN(2)), N: 2},
		{Kind: opAsk, Members: d.one(), Query: oneOf(d.Rand, d.panels...), N: 2},
	}
	d.add(asks...)
	d.rollOut(Op{Kind: opExpiry, Expiry: &e})
	d.add(asks...)
}

func (d *changeDrawer) deleteSome() { d.delete(tenants[0], 2+d.IntN(4)) }

// mistake changes the retention or a size bound, and mostly changes it back: before it takes effect, while the expired
// chunks are still in the bucket, or too late.
func (d *changeDrawer) mistake() {
	before := d.expiry
	d.change(d.otherExpiry())
	if d.IntN(5) > 0 {
		d.takeEffect()
	}

	switch d.IntN(8) {
	case 0:
		return
	case 1:
		d.change(d.otherExpiry())
	case 2:
		d.add(Op{Kind: opSleep, Sleep: undoWithin})
	case 3:
		// The member that undoes the expiry is interrupted.
		d.add(Op{Kind: opExpiry, Expiry: &before})
		d.add(Op{Kind: opStop, Members: d.all()}, Op{Kind: opStart, Members: d.all()})
		d.interruptCompactor()
	}
	d.change(before)
	d.work(3)
}

// takeEffect waits until a change has expired lines. Then lines are deleted or pushed, or a period is added.
func (d *changeDrawer) takeEffect() {
	d.add(Op{Kind: opSleep, Sleep: shortenAfter - 2*time.Minute})
	if d.IntN(4) == 0 {
		d.interruptCompactor()
	}
	d.add(Op{Kind: opSleep, Sleep: 2 * time.Minute}, Op{Kind: opCheck})
	if d.IntN(3) > 0 {
		d.deleteSome()
		d.sleep(time.Second, 3*compactionInterval, 3*compactionInterval)
	}
	d.work(3)
	if d.IntN(6) == 0 {
		d.addPeriod()
	}
}

// interruptCompactor kills the member that sends one of the next writes of the compactor.
func (d *changeDrawer) interruptCompactor() {
	d.add(Op{
		Kind:   opTrap,
		Fault:  opKill,
		Object: oneOf(d.Rand, "index", "manifest"),
		After:  d.IntN(2) == 0,
		N:      d.IntN(4),
	}, Op{Kind: opAwait}, Op{Kind: opStart, Members: d.all()})
}

// period returns a further period, which has another store than the period before it.
func (d *changeDrawer) period() Period {
	p := Period{Index: oneOf(d.Rand, "tsdb", "boltdb-shipper"), Store: storeS3, TakesDeletes: d.IntN(3) > 0}
	if d.periods[len(d.periods)-1].Store == storeS3 {
		p.Store = storeDirectory
	}
	d.periods = append(d.periods, p)
	return p
}

// addPeriod adds a period while a delete request is not processed yet.
func (d *changeDrawer) addPeriod() {
	p := d.period()
	d.deleteSome()
	d.rollOut(Op{Kind: opAddPeriod, Period: &p})
}

// newPeriod adds a period. Mostly its first day comes, with lines on both sides of midnight.
func (d *changeDrawer) newPeriod() {
	d.addPeriod()
	if d.IntN(3) == 0 {
		return
	}
	d.add(Op{Kind: opNight})
	for range 2 {
		d.add(Op{Kind: opPush, Members: d.one(), Batch: d.batch(tenants[0], liveWindow)})
		d.add(Op{Kind: opSleep, Sleep: time.Minute})
	}
	d.work(3)
	d.add(Op{Kind: opFlush, Members: d.all()}, Op{Kind: opCheck})
}

// wrongBucket lets the cluster take pushes with another bucket. Members leave each bucket by a stop or a kill, so lines
// on their disks cross over in both directions.
func (d *changeDrawer) wrongBucket() {
	d.add(Op{Kind: opSettle}, Op{Kind: opFlush, Members: d.all()})
	d.push()
	if d.IntN(3) == 0 {
		d.add(Op{Kind: opKill, Members: d.all()})
	}
	d.add(Op{
		Kind:    opWrongBucket,
		Batches: []*Batch{d.batch(d.tenant(), d.window()), d.batch(d.tenant(), d.window())},
		N:       d.IntN(3),
		Sleep:   oneOf(d.Rand, 100*time.Millisecond, flushTime),
		Fault:   oneOf(d.Rand, opStop, opKill),
	}, Op{Kind: opCheck})
	d.work(3)
}
