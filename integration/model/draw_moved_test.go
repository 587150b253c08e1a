//go:build linux

package model

import (
	"fmt"
	"math/rand/v2"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/logqltest/refeval"
)

// movedEntry is fleetEntry with a pod that is a label or metadata. So each series has two streams.
func movedEntry(r *rand.Rand) refeval.Entry {
	e := fleetEntry(r)
	e.Stream = labels.NewBuilder(e.Stream).Set("source", contentMoved).Set("pod", "p"+e.Stream.Get("i")).Labels()
	if r.IntN(2) == 0 {
		e.MoveLabel("pod")
	}
	return e
}

// askMoved lets each member aggregate series of two streams, and asks for their volume while they grow.
func (d *drawer) askMoved(tenant string) {
	const selector = "{source=`moved`}"
	askAll := func(q Query) {
		q.Tenant, q.Window = tenant, shopWindow
		for _, member := range d.all() {
			d.add(Op{Kind: opAsk, Members: []int{member}, Query: &q, N: 1})
		}
	}
	for i, variant := range []string{asOTLP, ""} {
		d.pushContent(tenant, contentMoved, 5+i, variant)
		askAll(Query{Kind: kindVolume, Text: selector, Unflushed: true})
	}
	for _, outer := range []string{"count(%s)", "min by (pod) (%s)", "sum(topk(3, %s))"} {
		askAll(Query{Kind: kindInstant, Text: fmt.Sprintf(outer, "count_over_time("+selector+" [20m])")})
	}
	d.add(Op{Kind: opFlush, Members: d.all()})
	askAll(Query{Kind: kindVolume, Text: selector})
}
