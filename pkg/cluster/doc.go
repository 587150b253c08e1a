// Package cluster makes remote calls to the other members of the store. It selects the members and calls them. What it
// means for an answer that a member is missing is decided by package completeness.
//
// Terms:
//
//   - Call: a remote procedure call with its name, and with the codecs of the question and of the answer. Each member
//     serves it and calls it.
//   - fan-out: one call to several members concurrently. The caller selects the members (Selector). If one call fails,
//     the others go on, and the error names its member.
//
// # A member that reaches no other one
//
// Such an isolated member cannot distinguish whether the others are down or behind a network partition. It goes on
// accepting pushes, under-replicated, as long as the bucket records that (package completeness). When another member is
// reachable again, the lines get their other replicas within seconds (package distributor).
//
// If you prefer that clients send their lines elsewhere, set logstore.pushes_alone_for. A member that has reached no
// other member for that time refuses pushes, unless all others refuse connections.
package cluster
