// Package tail streams the lines of a log query as they are pushed.
//
// A tail first subscribes to the pushes of its tenants, and then queries the newest past lines, so that no line falls
// between (tail.go, past.go). Each push comes once from each replica, and may also be among the past lines, so a tail
// remembers the hashes of recent entries. If pushes were missed, because a member was not subscribed to, the reader
// gets a dropped entry, and the lines are queried once that is possible (missed.go).
//
// A push waits while a tail copies its entries, so the pipeline runs later, in the goroutine of Server.Tail. The
// entries of all tails share one bound of memory; a slow reader loses entries, and is told which (memory.go).
//
// The mutex of a tail guards what pushes hand to that goroutine. It is never held together with another one
// of this package.
package tail
