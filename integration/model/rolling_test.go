//go:build linux

package model

import "time"

// rollingRestart restarts one member after the other while lines arrive. So replicas diverge, and flushes rely on
// the chunks of peers. A delete request or a death may come in between.
func (d *drawer) rollingRestart() {
	tenant, window := d.tenant(), oneOf(d.Rand, liveWindow, liveWindow, 1, d.window())
	push := func() {
		b := d.batch(tenant, window)
		b.Lines = oneOf(d.Rand, 5, 20)
		if d.IntN(6) == 0 {
			b = d.batches[max(0, b.ID-2)]
		}
		d.add(Op{Kind: opPush, Members: d.one(), Batch: b})
	}
	d.add(Op{Kind: opSettle})
	push()
	for _, m := range d.all() {
		member := []int{m}
		d.add(Op{Kind: opStop, Members: member})
		d.sleep(time.Millisecond, 5*time.Second)
		push()
		switch d.IntN(8) {
		case 0:
			dead := d.except(member)[:1]
			d.add(Op{Kind: opKill, Members: dead}, Op{Kind: opCheck}, Op{Kind: opStart, Members: dead})
		case 1, 2:
			if d.deletes {
				d.delete(tenant, window)
			}
		}
		d.add(Op{Kind: opStart, Members: member}, Op{Kind: opSleep, Sleep: 6 * time.Second})
		push()
	}
	// One member flushes, and the writers of its covers die before they have uploaded their index rows.
	flusher := d.one()
	dead := d.except(flusher)[:d.cfg.Replicas-1]
	d.add(Op{Kind: opSettle}, Op{Kind: opFlush, Members: flusher}, Op{Kind: opSleep, Sleep: flushTime})
	d.add(Op{Kind: opKill, Members: dead}, Op{Kind: opSleep, Sleep: failOver}, Op{Kind: opCheck})
	d.add(Op{Kind: opSettle})
}
