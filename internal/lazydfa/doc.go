// Package lazydfa reports whether a regular expression matches a text, with at most one table lookup for each rune.
// It finds neither positions nor groups. Its answers are those of package regexp, also for invalid UTF-8.
//
// Package regexp follows all threads of its program for each byte. Here a set of threads is a state of a deterministic
// automaton, and each transition is computed once, when a text first takes it (automaton.go). Runes that the program
// cannot tell apart share a column of the table (alphabet.go).
//
// # Memory
//
// The states of an expression such as a.{30}b are too many to keep. An automaton stops growing at maxBytes, and a text
// that needs another state is left to the caller. All automata of the process share totalBytes: beyond that the oldest
// ones are dropped, and begin again at their next use (budget.go). All goroutines that use an expression share its
// automaton.
//
// # Locks
//
// A search takes no lock while it finds its transitions (search.go). automaton.mu guards the growth of the table. It
// and DFA.mu are taken before budget.mu.
package lazydfa
