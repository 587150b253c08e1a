//go:build linux

package model

import (
	"net/http"
	"net/url"
	"slices"
	"time"
)

// lostDisk replaces the disks of some members by empty ones, mostly no more disks than the replicas can spare.
func (d *drawer) lostDisk() {
	lost := oneOf(d.Rand, d.one(), d.spare(), d.some())
	d.push()
	if d.IntN(3) == 0 {
		// The members have written chunks, and perhaps not yet their index rows.
		d.add(Op{Kind: opFlush, Members: lost})
		d.sleep(10*time.Millisecond, time.Second)
	}
	d.between(Op{Kind: opWipe, Members: lost}, Op{Kind: opStart, Members: lost})
	if d.cfg.Members > 1 && d.IntN(2) == 0 {
		// The new disk is no replica of the old lines.
		d.sleep(5*time.Second, time.Minute)
		other := d.except(lost)[:1]
		d.add(Op{Kind: opKill, Members: other}, Op{Kind: opSleep, Sleep: failOver}, Op{Kind: opCheck})
		d.add(Op{Kind: opStart, Members: other})
	}
}

// forgottenReturns lets an operator remove a member from the ring. The member returns, reaches no peer, and takes a
// push.
func (d *drawer) forgottenReturns() {
	m := d.one()
	d.add(Op{Kind: opSettle})
	if d.IntN(2) == 0 {
		d.add(Op{Kind: opFlush, Members: d.all()})
	}
	d.add(Op{Kind: oneOf(d.Rand, opKill, opKill, opFreeze), Members: m}, Op{Kind: opSleep, Sleep: 20 * time.Second})
	d.add(Op{Kind: opForget, Members: m}, Op{Kind: opSleep, Sleep: 5 * time.Second})
	d.add(Op{Kind: opPartition, Members: m, Fault: oneOf(d.Rand, cutDrops, cutRefuses)})
	d.add(Op{Kind: opThaw, Members: m}, Op{Kind: opStart, Members: m})
	d.sleep(20*time.Second, time.Minute)
	d.add(Op{Kind: opPush, Members: m, Batch: d.batch(d.tenant(), d.window())}, Op{Kind: opCheck})
	if d.IntN(2) == 0 {
		d.add(Op{Kind: oneOf(d.Rand, opKill, opFreeze), Members: m})
	}
	d.add(Op{Kind: opPartition})
	d.during()
	d.add(Op{Kind: opThaw, Members: m}, Op{Kind: opStart, Members: m})
}

// wipeAtRest kills a member and gives it an empty disk.
func (w *world) wipeAtRest(m *member) {
	if w.cfg.Bucket == "local" {
		return
	}
	w.killAtRest(m)
	var err error
	m.disk, err = newDisk(w.dir, w.cfg.DiskMB<<20)
	w.must(err)
	m.knows, m.full = 0, false
	w.loseReplicas(m)
	w.count("disks lost")
}

func (w *world) loseReplicas(m *member) {
	if m.index < w.cfg.Members {
		m.lostReplicas = true
		w.mayHaveGap = w.mayHaveGap || m.mayHaveLeftLines
		w.oracle.loseReplica()
	}
}

// forget removes members from the ring that are dead or frozen, as the manual tells an operator to do with machines
// that are gone. Without members it removes the frozen ones, and only if all lines are flushed.
func (w *world) forget(indexes []int) {
	at := w.serving(0)
	for _, m := range w.members {
		named := slices.Contains(indexes, m.index)
		if at == nil || m.serving() || !named && (len(indexes) > 0 || !w.flushed || m.process == nil) {
			continue
		}
		w.disturb(Op{Kind: opForget, Members: []int{m.index}})
		r := w.send(at, "", http.MethodPost, "/ring", url.Values{"forget": {m.String()}}, nil)
		w.trace("forget %s: %d", m, r.status)
		if r.status == http.StatusOK {
			w.count("members forgotten")
		}
		w.loseReplicas(m)
		w.oracle.mayReturn()
	}
}

// loseReplica records that each line outside the bucket may have lost a replica.
func (o *oracle) loseReplica() {
	for _, l := range o.all {
		if l.presence == required && !l.stored {
			if l.replicas--; l.replicas < 1 {
				l.presence = optional
			}
		}
	}
}

// mayReturn records that delete requests no longer wait for a member. If the member returns with its disk, it brings
// back its unflushed lines, deleted ones included (docs/operations.md, "Retention or compaction is stuck").
func (o *oracle) mayReturn() {
	for _, l := range o.all {
		if l.flushed {
			continue
		}
		if l.straggler = true; l.presence == forbidden && !o.deletes[l.deletedBy].processed {
			l.presence = optional
		}
	}
}

// mayTransfer records that a member stops. It may give its lines to a peer that has them already.
func (o *oracle) mayTransfer() {
	for _, l := range o.all {
		l.replicas = max(1, l.replicas-1)
	}
}

// allFlushed records that all members have flushed in a calm cluster.
func (o *oracle) allFlushed() {
	for _, l := range o.all {
		l.stored, l.flushed = l.presence == required && !l.astray, true
	}
}
