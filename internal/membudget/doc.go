// Package membudget limits the memory that all requests of the process take together. A request opens an account, takes
// bytes from it before it allocates them, and closes it when the response is written. A request that would exceed the
// budget fails with an *Error. The other requests go on. An account takes memory from the budget in blocks, so most
// calls cost one addition.
//
// Queries wait instead of failing: InTurn repeats them with a reservation (turn.go). Code that allocates for its caller
// leases the memory from a scope (scope.go). Caches are outside of the budget, and scale with the memory (scale.go).
// So does the memory for slow readers (backlog.go), and for what tenants store (quota.go).
package membudget
