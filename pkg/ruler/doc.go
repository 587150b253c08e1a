// Package ruler schedules and evaluates rule groups. It loads them from a store, evaluates those that this member owns on
// the ring, and forwards their alerts and recorded samples.
//
// Terms:
//
//   - Store: the groups of all tenants, in files or as objects of a bucket (FORMAT.md).
//   - namespace: a named set of groups of a tenant.
//   - runner: evaluates one group that this member owns. A second goroutine sends the alerts of the group.
//   - state of a group: its alerts, and the history and last error of each rule. It is saved to a bucket, so the next
//     owner can go on with it, or this member after a restart.
//
// # Time
//
// A group is evaluated at fixed timestamps: the multiples of its interval, plus an offset that is a hash of its name. So
// the groups are spread over the interval, and every owner uses the same timestamps.
//
// A new owner first catches up: it evaluates the recording rules at the timestamps that were missed since the last
// evaluation of the old owner. It goes back 15 minutes or 60 intervals, whichever is less. This works because old logs can
// still be queried. So a change of owner leaves no gap in the recorded series. Then it evaluates all rules at the last
// timestamp that has passed. Alerting rules are not evaluated for the past.
//
// A process that was paused does the same for the evaluations that it missed. A group that always takes longer than its
// interval skips evaluations.
//
// # Ownership
//
// Deps.Owns reports which groups this member owns. Call Ruler.Changed when the result may have changed. Two members may
// evaluate the same group while their views of the ring differ. Both use the same timestamps and produce the same samples
// and alerts, so receivers deduplicate them.
//
// While the rules of a tenant differ between members, the owner of a group may lack it. Each member then evaluates all
// groups of the tenant that the API wrote to its store. A member that evaluates no rules refuses changes that the others
// would not see (reach.go).
//
// # Edits
//
// Each edit requests a synchronisation on all members. With many groups, these requests wait up to two seconds after
// the last one, so a deployment costs few. An object is read when a listing first shows its size and time, and once more
// when no other version can get that time (store_bucket.go).
//
// # Delivery
//
// A member that cannot deliver a tenant's alerts says so in the status of each group that it evaluates, so any member
// can warn of it. The alerts of a removed rule are resolved at once, unless a rule of another group may renew them
// (delivery.go).
//
// Alerts may quote lines that are deleted later. So the saved state has a resolved alert only until it is delivered,
// and the copy of a former owner loses its alerts once the group has been evaluated elsewhere (old_copies.go).
//
// # Caveats
//
// The state is saved within two seconds after an alert changes, and at shutdown. Evaluations that change no alert are
// saved every 15 seconds if they record samples or advance a timer, and otherwise seldom (state.go). The next owner
// repeats the changes of alerts after the last save. If a rule file becomes invalid, its last valid groups are still evaluated.
// A group of a file is changed or removed only when it has been read the same for five seconds (settle.go).
//
// # Locks
//
// Ruler.mu guards the table of runners. It is not held over I/O or evaluations. syncMu is locked before it and serialises
// synchronisations. storeMu serialises the calls of the Store. Cluster.changing is locked before all of them.
package ruler
