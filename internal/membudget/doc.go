// Package membudget limits the memory that all requests of the process take together. A request opens an account, takes
// bytes from it before it allocates them, and closes it when the response is written. A request that would exceed the
// budget fails with an *Error. The other requests go on. An account takes memory from the budget in blocks, so most
// calls cost one addition.
package membudget
