//go:build linux

package model

import (
	"fmt"
	"time"
)

// partition cuts some members off in any way. Both sides take pushes.
func (d *drawer) partition() {
	cut := Op{Kind: opPartition, Members: d.some()}
	cut.Fault = oneOf(d.Rand, cutDrops, cutDrops, cutRefuses, cutRefusesCalls, cutMutes)
	if cut.Fault == cutMutes || d.IntN(3) == 0 {
		cut.Direction = oneOf(d.Rand, inbound, outbound)
	}
	if d.IntN(2) == 0 {
		d.between(cut, Op{Kind: opPartition})
		return
	}
	d.add(cut)
	d.sleep(time.Millisecond, 2*time.Second, 20*time.Second)
	d.add(Op{Kind: opPush, Members: cut.Members[:1], Batch: d.batch(d.tenant(), d.window())}, Op{Kind: opCheck})
	d.during()
	d.add(Op{Kind: opPartition})
}

// slowLink makes the links of some members slow, up to the point where calls time out.
func (d *drawer) slowLink() {
	latency := oneOf(d.Rand, 50*time.Millisecond, 300*time.Millisecond, 2*time.Second)
	d.between(Op{Kind: opSlow, Members: d.some(), Sleep: latency, N: oneOf(d.Rand, 0, 2, 50)}, Op{Kind: opSlow})
}

// slowReplay lets a member miss the pushes of many tenants and return behind a slow link. So the replay of its hints
// lasts long enough to meet the pass of the compactor that carries out a delete request.
func (d *drawer) slowReplay() {
	absent, window := d.one(), d.window()
	writer := d.except(absent)[:1]
	d.add(Op{Kind: opSettle}, Op{Kind: opKill, Members: absent}, Op{Kind: opSleep, Sleep: 2 * time.Second})
	for i := crowdSize; i > 0; i-- {
		b := d.batch(fmt.Sprint("tenant", i), window)
		b.Lines = 20
		d.add(Op{Kind: opPush, Members: writer, Batch: b})
	}
	d.add(Op{Kind: opSlow, Members: absent, Sleep: 100 * time.Millisecond, N: 1}, Op{Kind: opStart, Members: absent})
	d.sleep(time.Second, 10*time.Second)
	d.delete(tenants[0], window)
	d.add(Op{Kind: opSleep, Sleep: 2 * compactionInterval}, Op{Kind: opSettle}, Op{Kind: opCheck})
}
