// Package ring implements consistent hashing over the members of the cluster: it returns the replica set of a stream,
// and the members for a tenant's work (shuffle sharding). It also manages this process's own membership: how it joins
// the others, takes its part of the streams, and leaves.
//
// Terms:
//
//   - Member: one process.
//   - token: a position on the ring. Token derives it from a tenant and the hash of a stream.
//   - replica set: the members that store the streams of a token.
//
// There is one ring of members with one life cycle, where Loki has a ring for each component. A member has all roles
// unless its target names some (roles.go). Only members that accept pushes have tokens and the life cycle below; the
// others are mere gossip nodes (tokenless.go). Without gossip the ring has one member, this process, which owns
// everything.
//
// # Life cycle
//
//	          tokens of the last run
//	         +----------------------------+
//	         |                            v
//	PENDING -+-> JOINING --------------> ACTIVE --> LEAVING --> LEFT --> forgotten after left_ingesters_timeout
//	         new  |  ^  observe_period            ^
//	       tokens +--+ without conflict           +-- a dead member skips to LEFT when others forget it
//
// PENDING: the member tries to join the others. It continues when it has reached one. It also continues when all were
// down twice in a row, because the name does not exist or connections are refused; then it is the first member.
// Several members may be first at once, and merge their rings when they find each other. A member waits up to
// join_after for unresponsive members. It fails if another running process has its ID. New members choose their tokens
// one after the other, so each sees the tokens of those before it.
//
// JOINING: the member checks whether its tokens conflict with those of others.
//
// A member is identified by its ID, and by the tokens on its disk. If a container restarts with its disk under another
// ID, its former ID is removed from the ring (former.go).
//
// ACTIVE: it accepts pushes. An ACTIVE member is unhealthy, and gets no more pushes, after heartbeat_timeout without a
// heartbeat, or when gossip finds it dead, which takes about five seconds. It is removed from the ring if it stays
// down.
//
// LEAVING: it accepts no pushes, but is still queried. A member that could neither flush nor transfer everything stays
// LEAVING after its end, so that queries report it as missing.
//
// # State
//
// The state of all members is a CRDT (state_crdt.go, FORMAT.md): members converge to the same state, in whatever order
// messages reach them. Only a member itself, or a member that forgets it, writes its body. Each member measures ages by
// its own clock. Gossip is hashicorp/memberlist over TCP (transport.go). Loki
// cannot take part in it, but is recognized (lokis.go).
//
// With a cluster secret, only the processes that prove it are members (admission.go).
//
// # Placement of streams
//
// token_generator.go chooses tokens so that equal members own equal parts. snapshot.go finds the replicas by probes, so
// that second replicas and the streams of a dead member are distributed as evenly. When a member has left for good, its
// neighbours on the ring get its ranges. With few members that is uneven. Then rebalance.go moves a few tokens a minute
// until the parts differ by only a few percent.
//
// # Locks
//
// Ring.mu guards the members. Pushes never take it: they read the last snapshot, which is immutable. gossip.mu is taken
// after Ring.mu and is held only briefly. memberlist holds locks of its own when it calls gossip. So code that holds
// Ring.mu or gossip.mu may call only memberlist's queue of broadcasts. lokis.mu is taken without the other two.
package ring
