package ring

import (
	"net"
	"slices"
)

// checkReachable logs an error, once, if this member advertises a loopback address although the peer at addr is on
// another machine. Loki's sample configuration has such an address, which stays in the file when the cluster grows.
// Names may get their addresses late, so the check runs for each peer that is joined or that connects.
func (g *gossip) checkReachable(addr string) {
	if g.loopback == "" || !isOnOtherMachine(addr) {
		return
	}
	g.loopbackLogged.Do(func() {
		g.log.Error("this member advertises a loopback address, which peers on other machines cannot reach: "+
			"remove it from instance_addr, memberlist.advertise_addr, memberlist.bind_addr, "+
			"ingester.lifecycler.address or server.grpc_listen_address", "advertised", g.loopback, "peer", addr)
	})
}

// advertisedLoopback returns the loopback address that this member advertises for gossip or calls, or else "".
func (g *gossip) advertisedLoopback() string {
	calls, _, _ := net.SplitHostPort(g.ring.Self().Addr)
	for _, host := range []string{g.host.String(), calls} {
		if host == "localhost" || net.ParseIP(host).IsLoopback() {
			return host
		}
	}
	return ""
}

// isOnOtherMachine reports whether the IP address of host:port belongs to no interface of this machine.
func isOnOtherMachine(addr string) bool {
	host, _, _ := net.SplitHostPort(addr)
	ip := net.ParseIP(host)
	return ip != nil && !ip.IsLoopback() && !ip.IsUnspecified() && !isOfThisMachine(ip)
}

// isOfThisMachine reports whether an interface of this machine has the IP address.
func isOfThisMachine(ip net.IP) bool {
	local, _ := net.InterfaceAddrs() // After an error there are none.
	return slices.ContainsFunc(local, func(a net.Addr) bool {
		n, ok := a.(*net.IPNet)
		return ok && n.IP.Equal(ip)
	})
}
