//go:build linux

package model

import "time"

// pushWide adds a push with so many streams that all sets of replicas get some.
func (d *drawer) pushWide() {
	b := d.batch(d.tenant(), d.window())
	b.Lines = 40
	d.add(Op{Kind: opPush, Members: d.one(), Batch: b})
}

// thenOthersDie kills as many other members as the replicas could spare before something happened to some members.
// Answers must be whole or marked, and after a flush they must be whole.
func (d *drawer) thenOthersDie(members []int) {
	d.sleep(10*time.Second, time.Minute)
	if d.IntN(3) == 0 {
		d.add(Op{Kind: opSettle}, Op{Kind: opFlush, Members: d.all()})
	}
	others := d.except(members)
	others = others[:min(len(others), max(1, d.cfg.Replicas-1))]
	d.add(Op{Kind: opKill, Members: others}, Op{Kind: opSleep, Sleep: failOver}, Op{Kind: opCheck})
	d.work(2)
	d.add(Op{Kind: opStart, Members: others})
}

// lostWAL removes, empties or cuts the write-ahead log of a member.
func (d *drawer) lostWAL() {
	m := d.one()
	d.pushWide()
	lose := Op{Kind: opLoseWAL, Members: m, Fault: oneOf(d.Rand, walRemoved, walEmptied, walCut)}
	d.between(lose, Op{Kind: opStart, Members: m})
	d.thenOthersDie(m)
}

// restoredDisk starts a member from an earlier copy of its disk, under its name or as a clone under another one.
func (d *drawer) restoredDisk() {
	m := d.one()
	d.add(Op{Kind: opSettle})
	if d.IntN(3) == 0 {
		d.add(Op{Kind: opStop, Members: m}, Op{Kind: opSleep, Sleep: 10 * time.Second})
	}
	d.add(Op{Kind: opSnapshot, Members: m}, Op{Kind: opSettle})
	d.pushWide()
	d.add(Op{Kind: opRestore, Members: m})
	if d.IntN(2) == 0 {
		d.add(Op{Kind: opRename, Members: m})
	}
	d.add(Op{Kind: opStart, Members: m})
	d.thenOthersDie(m)
}

// renamed gives a member another name. It keeps its address, and perhaps its disk.
func (d *drawer) renamed() {
	m := d.one()
	d.pushWide()
	if d.IntN(2) == 0 {
		d.add(Op{Kind: opWipe, Members: m})
	}
	d.between(Op{Kind: opRename, Members: m}, Op{Kind: opStart, Members: m})
	d.thenOthersDie(m)
}

// replaced replaces members one after the other, as a Deployment does: with new names and empty disks.
func (d *drawer) replaced() {
	d.add(Op{Kind: opSettle})
	for _, i := range d.all()[:max(2, d.cfg.Replicas)] {
		m := []int{i}
		if d.IntN(6) > 0 {
			d.add(Op{Kind: opFlush, Members: d.all()})
		}
		d.pushWide()
		d.add(Op{Kind: opWipe, Members: m}, Op{Kind: opRename, Members: m}, Op{Kind: opStart, Members: m})
		d.add(Op{Kind: opSleep, Sleep: noticeDeadName}, Op{Kind: opCheck})
	}
	d.add(Op{Kind: opSettle}, Op{Kind: opCheck})
}

// reconfigured changes the replication factor, the zones or the setting of the log, and changes it back.
func (d *drawer) reconfigured() {
	other := d.cfg.Settings
	switch d.IntN(4) {
	case 0:
		other.NoWAL = true
	case 1:
		other.Zones = d.cfg.Members >= 3 && (!other.Zones || d.IntN(2) == 0)
		other.Pairs = d.cfg.Zones
	default:
		other.Replicas = other.Replicas%min(3, d.cfg.Members) + 1
	}

	for _, s := range []Settings{other, d.cfg.Settings} {
		d.add(Op{Kind: opSettle})
		d.pushWide()
		d.add(Op{Kind: opConfigure, Settings: &s})
		for _, i := range d.all() {
			m := []int{i}
			d.add(Op{Kind: oneOf(d.Rand, opKill, opKill, opStop), Members: m}, Op{Kind: opStart, Members: m})
			d.sleep(6 * time.Second)
			if d.IntN(3) == 0 {
				d.pushWide()
			}
		}
		m := d.one()
		if s.NoWAL {
			d.add(Op{Kind: opSettle}, Op{Kind: opFlush, Members: d.all()})
			d.pushWide()
			d.add(Op{Kind: opKill, Members: m}, Op{Kind: opStart, Members: m})
		}
		d.thenOthersDie(m)
	}
}

// beginAlone lets the first member begin as a single store. Then that member dies, or another one.
func (d *drawer) beginAlone() {
	d.cfg.Alone = d.batch(d.tenant(), d.window())
	d.thenOthersDie(oneOf(d.Rand, d.except([]int{0}), d.one()))
}
