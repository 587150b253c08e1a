// Package enginetest has a Queryable in memory for tests of queries. A test chooses how large its chunks are, how much
// they overlap and how often they repeat entries.
package enginetest
