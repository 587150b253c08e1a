// Package cpupool bounds the goroutines that compute for queries, so that pushes find a free processor, and lets these
// goroutines take turns, so that no query holds a processor.
//
// Go's scheduler has no priorities, and it polls the network at once only while a processor is idle. With more
// computing goroutines than processors, each step of a push waits for several time slices of 10 ms. So a goroutine
// holds a slot of the process's Pool while it computes. The pool has a slot for each processor, and withholds some of
// them while pushes arrive. A process that takes no pushes uses all processors for its queries.
//
// Code whose cost depends on the query reports that cost to Slot.Work. Work ends the goroutine's turn after a few
// milliseconds, and returns false once the query has ended. A Regexp reports its cost also in the middle of a text.
//
// A query queues once for each turn, however many blocks and goroutines share that turn (turns.go).
//
// A query that has computed for a while is long. Only a few long queries get slots, and the others pause until one of
// these ends or waits for something else. Short and urgent queries never pause (long_queries.go).
//
// Code that computes for long without reporting keeps its processor, but not its slot: if goroutines wait and no slot
// changes hands for a while, the pool takes all slots back, and leaves it to Go's scheduler to share the processors.
//
// A slot must not be held while its goroutine waits for the network or for another goroutine.
package cpupool
