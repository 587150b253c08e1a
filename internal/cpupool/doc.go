// Package cpupool bounds the goroutines that compute for queries, so that pushes find a free processor.
//
// Go's scheduler has no priorities, and it polls the network at once only while a processor is idle. With more
// computing goroutines than processors, each step of a push waits for several time slices of 10 ms. So a goroutine
// holds a slot of the process's Pool while it works on a block. The pool has a slot for each processor, and withholds
// some of them while pushes arrive. A process that takes no pushes uses all processors for its queries.
//
// A slot must not be held while its goroutine waits for the network or for another goroutine.
package cpupool
