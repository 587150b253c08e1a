// Package schedule decides when and where the parts of queries run. It knows nothing of what they compute.
//
// The Queue bounds the runs of the engine that have begun in this process, and is fair between tenants (queue.go).
//
// Workers hand the parts of one query to members, one part to each member at a time (workers.go). The hash of a part
// selects a slot of the placement, and each slot has the same first choice of a member in all queries (placement.go).
// So the same lines are read by the same member, whose caches have them.
//
// Queue and Workers each have one mutex, and hold it only to update their own state.
package schedule
