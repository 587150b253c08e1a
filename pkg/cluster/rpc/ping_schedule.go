package rpc

import "slices"

// pingsInTurn is the number of members that are pinged in a period without a cause. So the pings of a member do not
// grow with the cluster.
const pingsInTurn = 3

// due returns the peers to ping in a period: those that have calls in flight or have not answered yet, and some more in
// turn. While a member is down, all are due.
func (p *Pool) due(period int, members []string) []*peer {
	// A former member that does not answer is left alone until its connections are closed.
	all := slices.DeleteFunc(p.all(), func(m *peer) bool {
		return m.calls.Load() == 0 && !slices.Contains(members, m.addr)
	})
	if len(members) <= pingsInTurn || slices.ContainsFunc(all, (*peer).isDown) {
		return all
	}
	turn := make([]string, pingsInTurn)
	for i := range turn {
		turn[i] = members[(period*pingsInTurn+i)%len(members)]
	}
	return slices.DeleteFunc(all, func(m *peer) bool {
		return !slices.Contains(turn, m.addr) && m.calls.Load() == 0 && m.hasAnswered()
	})
}
