package rpc

import "slices"

// SetWatched sets a function that returns the addresses of the members that have to be pinged in every period, or nil
// for all. It must be called before Run. Without it all members are pinged.
func (p *Pool) SetWatched(watched func() map[string]bool) { p.watched = watched }

// due returns the peers to ping in a period: the watched ones, those that have calls in flight or have not answered
// yet, and one more in turn. While a member is down, all are due.
func (p *Pool) due(period int, members []string) []*peer {
	all := p.all()
	// A former member that does not answer is left alone until its connections are closed.
	all = slices.DeleteFunc(all, func(m *peer) bool {
		return p.watched != nil && m.calls.Load() == 0 && !slices.Contains(members, m.addr)
	})
	if p.watched == nil || len(members) == 0 || slices.ContainsFunc(all, (*peer).isDown) {
		return all
	}
	watched, turn := p.watched(), members[period%len(members)]
	return slices.DeleteFunc(all, func(m *peer) bool {
		return watched != nil && !watched[m.addr] && m.addr != turn && m.calls.Load() == 0 && m.hasAnswered()
	})
}
