package ring

// dropReusedAddresses marks the members as unhealthy whose address another member has now, and removes that address.
// A container often gets the address of the container that it replaces. A call of the dead name would reach the new
// member, which would then count as two replicas, and answer for lines that it never had.
func dropReusedAddresses(members []Member) {
	owners := make(map[string]*Member, len(members))
	for i := range members {
		m := &members[i]
		if owner := owners[m.Addr]; owner == nil || m.displaces(owner) {
			owners[m.Addr] = m
		}
	}

	for i := range members {
		if m := &members[i]; m.Addr != "" && owners[m.Addr] != m {
			m.Addr = ""
			m.Healthy = false
		}
	}
}

// displaces reports whether a member has the address for which another member is listed, too. The start times decide
// only until gossip finds one of the two dead.
func (m Member) displaces(other *Member) bool {
	switch {
	case m.Self != other.Self:
		return m.Self
	case m.Healthy != other.Healthy:
		return m.Healthy
	}
	return m.Incarnation > other.Incarnation
}
