// Package keytable numbers byte strings, such as the keys of the groups of a query. A query may have millions of them,
// so a key has no pointer and no allocation of its own, and the garbage collector need not scan it.
package keytable
