//go:build linux

package model

import (
	"cmp"
	"math/rand/v2"
	"time"
)

// cancelSoon leaves time for a backup between a delete request and its cancellation.
const cancelSoon = 2 * time.Minute

// drawBackups draws a history in which the stores suffer mishaps between backups. The seed chooses the variants, so
// that three seeds in a row have all of them.
func drawBackups(seed uint64) *History {
	r := rand.New(rand.NewPCG(seed, 11))
	h := &History{Seed: seed, Config: drawConfig(r, seed)}
	c := &h.Config
	if members, bucket := oneOf(r, 1, 1, 2), oneOf(r, "s3", "shared"); c.Schema != schemaV11 {
		c.Members, c.Bucket = min(c.Members, members), bucket
	}
	c.Members = min(c.Members, 2)
	c.Replicas, c.Zones = min(c.Replicas, c.Members), false
	c.Start = c.Start.Truncate(day).Add(12 * time.Hour)
	c.Caches["results"] = cmp.Or(c.Caches["results"], "local")
	c.Expiry, c.ShortenAfter, c.CancelPeriod = Expiry{}, expireAfter, cancelSoon

	d := &stateDrawer{changeDrawer: &changeDrawer{drawer: newDrawer(r, h), periods: c.periods()}, seed: seed}
	d.windows = []int{liveWindow, 2, 3, 4, 5}
	if r.IntN(3) == 0 {
		p := d.period()
		p.From, p.TakesDeletes, p.TakesRules = c.Start.Truncate(day).Add(-2*day), true, true
		c.LaterPeriods = []Period{p}
	}
	d.begin()
	d.add(Op{Kind: opBackUp})

	acts := []func(){d.damagedChunk, d.lostDay, d.movedBucket}
	for _, i := range r.Perm(len(acts)) {
		acts[i]()
	}
	d.expiredBetweenBackups()
	h.Ops = d.ops
	return h
}

// mishap returns an operation on the days of a past window. It first gives these days more chunks, which the compactor
// merges after a backup has copied them.
func (d *stateDrawer) mishap(kind string) Op {
	window := 2 + d.IntN(4)
	for _, tenant := range tenants {
		b := d.batch(tenant, window)
		b.Lines = 40
		d.add(Op{Kind: opPush, Members: d.one(), Batch: b})
	}
	d.add(Op{Kind: opBackUp})
	return Op{
		Kind:    kind,
		Members: d.one(),
		Query:   countQuery(tenants[0], window),
		Sleep:   oneOf(d.Rand, time.Second, resyncInterval, compactionInterval),
	}
}

func (d *stateDrawer) damagedChunk() {
	op := d.mishap(opDamageChunk)
	op.Object = []string{inBackup, inStore, inBoth}[d.seed%3]
	op.Fault, op.N = oneOf(d.Rand, bitFlipped, bitFlipped, objectCut, objectRemoved), d.IntN(1<<16)
	d.add(op)
}

func (d *stateDrawer) lostDay() {
	op := d.mishap(opLoseDay)
	op.Fault = []string{losesIndex, losesAll}[d.seed%2]
	d.add(op)
}

// movedBucket takes a backup while a delete request is pending. Clients then cancel that request, delete other lines,
// a rule group and a saved query, and the bucket moves before some days are restored.
func (d *stateDrawer) movedBucket() {
	window := 2 + d.IntN(4)
	d.add(Op{Kind: opSettle}, Op{Kind: opFlush, Members: d.all()})
	d.delete(tenants[0], window)
	d.add(Op{Kind: opBackUp}, Op{Kind: opCancel, Members: d.one()})
	d.changeItems()
	for _, kind := range []string{kindGroup, kindSaved} {
		d.add(Op{Kind: opSave, Members: d.one(), Item: &Item{kind, oneOf(d.Rand, "a", "b")}, N: absent})
	}
	d.delete(tenants[0], window)
	d.add(Op{
		Kind:  opMoveBucket,
		Fault: []string{"", toNewName, toNewName}[d.seed%3],
		Sleep: oneOf(d.Rand, 0, 10*time.Millisecond, time.Second),
	})
	d.add(Op{Kind: opRestoreDays, Members: d.one(), Query: countQuery(tenants[0], window)}, Op{Kind: opBackUp})
}

// expiredBetweenBackups lets days or streams expire for good. Backups run right after the roll-out, and later.
func (d *stateDrawer) expiredBetweenBackups() {
	choices := []Expiry{{Retention: oneOf(d.Rand, day, 2*day, 4*day)}, {RetentionOfA: day}}
	if d.periods[0].Store == storeDirectory {
		choices = append(choices, Expiry{MaxBytes: "1KB"})
	}
	d.add(Op{Kind: opExpiry, Expiry: &choices[d.seed%uint64(len(choices))]}, Op{Kind: opRollOut, Fault: opStop})
	d.add(Op{Kind: opBackUp})
	d.add(Op{Kind: opSleep, Sleep: expireAfter + compactionInterval}, Op{Kind: opCheck}, Op{Kind: opBackUp})
}
