// Package deletes stores the requests to delete log lines and their state, and filters from query results the lines
// that are not deleted yet.
//
// Terms:
//
//   - Request: a query and a time span of one tenant. A request with line filters over a long span is split into
//     a bounded number of parts. They share one ID and are processed one by one.
//     The query may be the LogQL of a search (searches.go).
//   - table: all requests in Loki's format: a gzipped bbolt file of index rows, delete_requests/delete_requests.gz
//     below the index prefix (FORMAT.md). Only the leader writes it: the member that runs the compactor.
//   - event: a small object that records that a request was created or cancelled. Any member may write one without
//     coordination. The leader merges events into the table, reads the table back, and then removes the events. So no
//     request is lost when two members receive one at the same time, even if the bucket has no conditional writes. And
//     Loki finds all requests in its own table.
//   - copy: the table under a numbered key, written before the table itself. If the late write of a former leader
//     replaces the table, readers use the newest copy, and the leader writes the table again (table_copies.go).
//   - place: a bucket with a table, its copies, events and rewrites. A store has one place. Package home carries the
//     requests to another place (items.go), and the table is found after a change of its key prefix (key_prefix.go).
//   - Filter: a compiled request that matches entries. Queries use it through QueryFilter, package compactor applies it
//     to chunks.
//   - mask: the filters that overlap a chunk. A masked chunk keeps its skip index, so a request costs a query only the
//     blocks that may have its lines (mask.go, masked_chunk.go).
//   - generation: a text for each tenant that changes whenever a request of the tenant is created, cancelled or
//     processed. Members with the same requests have the same generation. It is part of the keys of cached results. A
//     member runs a part of another member's query only if their generations are equal. The generation is a hash of the
//     requests and of the tenant's time in the table, which grows with each change even if a clock is wrong.
//   - rewrite: an object that lists the chunks that were replaced when a part was processed. Readers may find these
//     chunks for some time.
//   - filter index: the filters of a tenant, indexed by a label and by time. So a query spends time only on the
//     requests that match its streams.
//
// A part is in the state received first. It is processed when the index has no more chunks with matching lines. Until
// then queries apply it to all chunks. After that they apply it only to the replaced chunks, and refuse the copies of
// tiny chunks that it matches (history.go).
//
// The lines also leave the disks of the members: the write-ahead logs and hints at the barrier before a part is
// processed (package watermark), and the caches some time after it (purge.go).
//
// If a store cannot read the requests, it applies the last ones that it read, and reports that there may be others.
// After a restart it has them from a snapshot on the local disk (snapshot.go). It reports the same for a tenant with a
// request that only another member can read (unshared.go).
//
// Limits: members broadcast new requests. A member that misses the message finds the request at its next poll
// (poll.go). For label and series queries QueryFilter reads no lines. So a stream of which all lines are
// deleted by line filters is still listed until the request is processed.
//
// Lock order: refreshing (one at a time), then mu, then the mutex of a filter index. Neither mutex is held during I/O.
package deletes
