//go:build linux

package model

import (
	"net/netip"
	"time"
)

// The ways in which a partition separates members.
const (
	cutDrops        = ""              // connections hang, and their data arrive when the partition ends
	cutRefuses      = "refuses"       // connections are reset and refused, as by a firewall that rejects packets
	cutRefusesCalls = "refuses-calls" // the same for the gRPC port alone, as by a stopped proxy; gossip goes on
	cutMutes        = "mutes"         // open connections carry data in one direction only, and new connections hang
)

// The directions of a partition, as seen from the members that are cut off. They apply to the opening of connections,
// or with cutMutes to data.
const (
	bothWays = ""
	inbound  = "in"
	outbound = "out"
)

const grpcPort = 9095

// partition separates some members from the others. The zero partition separates none.
type partition struct {
	cutOff    map[netip.Addr]bool
	fault     string
	direction string
}

// crosses reports whether two addresses are on different sides. The clients are on both sides.
func (p *partition) crosses(a, b netip.Addr) bool {
	return a != clientAddress && b != clientAddress && p.cutOff[a] != p.cutOff[b]
}

// blocks reports whether the way from one address to another crosses the partition in its direction.
func (p *partition) blocks(from, to netip.Addr) bool {
	return p.crosses(from, to) && (p.direction == bothWays || p.cutOff[to] == (p.direction == inbound))
}

// refuses reports whether a connection is refused or reset.
func (p *partition) refuses(from netip.Addr, to netip.AddrPort) bool {
	return p.blocks(from, to.Addr()) && (p.fault == cutRefuses || p.fault == cutRefusesCalls && to.Port() == grpcPort)
}

// holdsDial reports whether a new connection hangs.
func (p *partition) holdsDial(from, to netip.Addr) bool {
	return p.fault == cutDrops && p.blocks(from, to) || p.fault == cutMutes && p.crosses(from, to)
}

// holdsData reports whether the data for one end of a connection are held back.
func (p *partition) holdsData(c *memConn) bool {
	if p.fault == cutMutes || p.fault == cutDrops && !c.dialed {
		return p.blocks(c.peer.owner.ip, c.owner.ip)
	}
	return p.fault == cutDrops && p.blocks(c.owner.ip, c.peer.owner.ip)
}

// setPartition replaces the partition, and resets the connections that the new partition refuses.
func (n *memNetwork) setPartition(p partition) {
	n.change(func() {
		n.partition = p
		for c := range n.conns {
			if c.dialed && p.refuses(c.owner.ip, c.peer.addr) {
				c.reset, c.peer.reset = true, true
			}
		}
	})
}

// link is the speed of the connections between members.
type link struct {
	latency time.Duration
	// bytesPerSecond is the bandwidth of each connection, 0 if it has no bound.
	bytesPerSecond int
}

// setSlow gives some members a slow link, and all other members the usual link. Data on their way arrive at once.
func (n *memNetwork) setSlow(slow map[netip.Addr]link) {
	n.change(func() {
		n.slow = slow
		for c := range n.conns {
			c.busyUntil = time.Time{}
			for i := range c.inFlight {
				c.inFlight[i].arrival = time.Now()
			}
		}
	})
}

func (n *memNetwork) linkLocked(a, b netip.Addr) link {
	if a == clientAddress || b == clientAddress || a == b {
		return link{}
	}
	for _, ip := range []netip.Addr{a, b} {
		if l, ok := n.slow[ip]; ok {
			return l
		}
	}
	return link{latency: n.latency}
}

// segment is data on their way.
type segment struct {
	data    []byte
	arrival time.Time
}

// carryLocked puts data on their way to this end of a connection.
func (c *memConn) carryLocked(data []byte) {
	l, sent := c.owner.net.linkLocked(c.owner.ip, c.peer.owner.ip), time.Now()
	if l.bytesPerSecond > 0 {
		if c.busyUntil.After(sent) {
			sent = c.busyUntil
		}
		sent = sent.Add(time.Duration(len(data)) * time.Second / time.Duration(l.bytesPerSecond))
		c.busyUntil = sent
	}
	if len(c.inFlight) == 0 {
		c.signal()
	}
	c.inFlight = append(c.inFlight, segment{data: data, arrival: sent.Add(l.latency)})
}

// arriveLocked receives the data whose time has come.
func (c *memConn) arriveLocked() {
	for len(c.inFlight) > 0 && !c.inFlight[0].arrival.After(time.Now()) {
		c.received.Write(c.inFlight[0].data)
		c.inFlight = c.inFlight[1:]
	}
}

// partition does opPartition.
func (w *world) partition(op Op) {
	p := partition{cutOff: map[netip.Addr]bool{}, fault: op.Fault, direction: op.Direction}
	for _, i := range op.Members {
		p.cutOff[addressOf(i)] = true
	}
	w.net.setPartition(p)
}

// slowDown does opSlow.
func (w *world) slowDown(op Op) {
	slow := map[netip.Addr]link{}
	for _, i := range op.Members {
		slow[addressOf(i)] = link{latency: op.Sleep, bytesPerSecond: op.N << 10}
	}
	w.net.setSlow(slow)
}
