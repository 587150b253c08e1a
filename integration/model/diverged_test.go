//go:build linux

package model

// divergedReplicas asks each member while one lacks a minute of lines, and again when it has stored chunks that its
// peers go on with.
func (d *drawer) divergedReplicas(tenant string) {
	push := func(minute int) {
		d.pushContent(tenant, contentShop, minute, "").Lines = 60
		d.pushContent(tenant, contentPods, minute, asOTLP).Lines = 20
	}
	miss := func(member []int, minute int) {
		d.add(Op{Kind: opKill, Members: member})
		push(minute)
		d.add(Op{Kind: opStart, Members: member}, Op{Kind: opSettle})
	}
	ask := func() {
		const streams = "{source=~`logfmt|json|text|pods`}"
		// No results cache answers such an instant query.
		count := "sum by (source) (count_over_time(" + streams + " [20m]))"
		for _, m := range d.all() {
			q := &Query{Kind: kindInstant, Tenant: tenant, Window: shopWindow, Text: count}
			d.add(Op{Kind: opAsk, Members: []int{m}, Query: q, N: 2})
			d.askShop([]int{m}, tenant, streams+" |= `refused`")
		}
	}

	// Each stream is on one of any two members.
	push(3)
	miss([]int{0}, 4)
	push(5)
	miss([]int{1}, 6)
	push(7)
	ask()
	miss([]int{0}, 8)
	d.add(Op{Kind: opRestart, Members: []int{0}, Fault: opStop}, Op{Kind: opSettle})
	ask()
}
