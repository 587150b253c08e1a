// Package savedqueries keeps the queries that the users of a tenant have saved under a name.
//
// A saved query is only text. It is never run here, and it grants nothing: whoever opens it runs it with their own
// credentials.
//
// Each query is one object in the bucket (see FORMAT.md), and a Store caches nothing. So every process that reads the
// bucket gives the same answer, and saves of different names never overwrite each other. Of two concurrent saves of one
// name, the later write wins.
//
// The lock of a Store serializes the saves of a process during their I/O, so that they cannot exceed the limit on the
// number of queries together. Concurrent saves in several processes can exceed the limit by one query for each process.
package savedqueries
