// Package refeval is the reference evaluator of LogQL, for tests. It implements the documentation literally: line by
// line, stage by stage and step by step, with maps and the standard library. It shares nothing with the packages engine
// and pipeline, and has none of their optimizations. Tests compare both with it, on random queries over random lines,
// which this package also generates.
//
// Where the documentation is unclear, a comment in the code says what was chosen.
package refeval
