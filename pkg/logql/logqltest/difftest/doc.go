// Package difftest compares query results with those of the reference evaluator (package refeval). All packages that
// run queries use it in their tests.
package difftest
