// Package promref is the reference for the functions that LogQL takes from PromQL. It draws lines and expressions, and
// compares the answers of a store with those of Prometheus' engine over the same values. Only tests import it.
//
// The expressions avoid what LogQL defines in another way: division by zero, and a sign in front of a power.
package promref
