package ring

import (
	"strings"
	"time"
)

// State is the state of a member in its life cycle.
type State uint8

// The states of a member, in the order of its life cycle.
const (
	Pending State = iota
	Joining
	Active
	Leaving
	Left
)

// String returns the state as ring pages show it.
func (s State) String() string {
	if int(s) >= len(stateNames) {
		return "UNKNOWN"
	}
	return stateNames[s]
}

var stateNames = [...]string{"PENDING", "JOINING", "ACTIVE", "LEAVING", "LEFT"}

// Member is one process of the cluster, as of one snapshot of the ring.
type Member struct {
	// ID identifies the member, Addr is the address of its gRPC server, HTTPAddr that of its HTTP server, Zone its
	// availability zone, Version that of its program. HTTPAddr, Zone and Version may be empty. Addr is empty for a
	// dead member whose address another member has.
	ID, Addr, HTTPAddr, Zone, Version string
	State                             State
	// Roles are the jobs of the member. A member that gossip does not find alive counts as having all.
	Roles Roles
	// Healthy is set if the member has sent a heartbeat recently, and gossip does not count it as dead. It is always
	// set for this process.
	Healthy bool
	// Self is set if the member is this process.
	Self bool
	// Registered is when the member first joined, Heartbeat when its last heartbeat was received, by the local clock.
	Registered, Heartbeat time.Time
	// Incarnation identifies the process. It is greater for a later process, unless the clock has gone back.
	Incarnation uint64
	// Tokens are the member's tokens, ascending. They are shared and must not be modified.
	Tokens []uint32
}

// Writable reports whether the member accepts pushes.
func (m Member) Writable() bool { return m.State == Active && m.Healthy }

func byID(a, b Member) int { return strings.Compare(a.ID, b.ID) }
