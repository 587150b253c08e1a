//go:build linux

package model

import (
	"fmt"
	"time"
)

// lookAlikes adds entries that look like others: either they are the same and count once, or they differ and do not.
func (d *drawer) lookAlikes() {
	acts := []func(){d.resentAfterUpgrade}
	if d.cfg.Members > 1 {
		acts = append(acts, d.twins, d.divergedTwins)
	}
	oneOf(d.Rand, acts...)()
}

// twinBatch returns a batch with the lines of another one, or new lines if like is nil. All users have equal lengths.
func (d *drawer) twinBatch(tenant string, stream int, like *Batch) *Batch {
	b := d.batch(tenant, 1+d.IntN(2))
	*b = Batch{
		ID:      b.ID,
		Tenant:  tenant,
		Window:  b.Window,
		Lines:   40,
		Minute:  oneOf(d.Rand, 1, 12),
		Content: contentTwins,
		Twin:    &Twin{Seed: b.ID, Stream: stream, User: fmt.Sprintf("acct-%03d", b.ID)},
	}
	if like != nil {
		b.Window, b.Minute, b.Twin.Seed = like.Window, like.Minute, like.Twin.Seed
	}
	return b
}

// askUsers lets each member count the lines of the twins of a batch by their metadata.
func (d *drawer) askUsers(b *Batch) {
	const text = "sum by (i, user) (count_over_time({source=`twins`} [20m]))"
	q := &Query{Kind: kindInstant, Tenant: b.Tenant, Window: b.Window, Text: text}
	for _, m := range d.all() {
		d.add(Op{Kind: opAsk, Members: []int{m}, Query: q, N: 2})
	}
}

// twins gives two streams of each tenant the same lines with the same timestamps, but each its own metadata. So their
// blocks have the same bytes, and there are more of them than sets of replicas.
func (d *drawer) twins() {
	d.add(Op{Kind: opSettle})
	var batches []*Batch
	var last *Batch
	for stream := range 2 {
		for _, tenant := range tenants {
			last = d.twinBatch(tenant, stream, last)
			batches = append(batches, last)
			d.add(Op{Kind: opPush, Members: d.one(), Batch: last})
		}
	}
	d.sleep(time.Second)
	for _, b := range batches[:len(tenants)] {
		d.askUsers(b)
	}
}

// divergedTwins gives one stream the same lines with other metadata on both sides of a partition. So replicas have
// blocks of the same bytes, of which both count.
func (d *drawer) divergedTwins() {
	cutOff := d.one()
	first := d.twinBatch(tenants[0], 2, nil)
	d.add(
		Op{Kind: opSettle},
		Op{Kind: opPartition, Members: cutOff, Fault: cutRefuses},
		Op{Kind: opPush, Members: cutOff, Batch: first},
		Op{Kind: opPush, Members: d.except(cutOff)[:1], Batch: d.twinBatch(tenants[0], 2, first)},
		Op{Kind: opPartition},
	)
	d.sleep(time.Second, 3*time.Second)
	d.askUsers(first)
	d.add(Op{Kind: opSettle})
	d.askUsers(first)
}

// resentAfterUpgrade pushes lines as release 0.7.0 stored them, and again as they are stored today. The copies meet in
// one block, in one chunk, or in the bucket.
func (d *drawer) resentAfterUpgrade() {
	b := d.batch(d.tenant(), 1+d.IntN(2))
	b.Lines, b.Content = 40, contentCrashes
	count := Op{Kind: opAsk, Members: d.one(), Query: countQuery(b.Tenant, b.Window), N: 1}
	flush := Op{Kind: opFlush, Members: d.all()}

	d.add(Op{Kind: opSettle}, Op{Kind: opPush, Members: d.one(), Batch: b, Fault: asRelease070})
	if d.IntN(3) == 0 {
		d.add(flush)
	}
	d.add(Op{Kind: opPush, Members: d.one(), Batch: b}, count, flush, count)
}
