// Package distributor is the write path up to the ingesters. It validates decoded pushes against the tenant's limits,
// enforces the ingestion rate (a token bucket for each tenant), adds service_name and detected_level, shards fast
// streams, and replicates the valid ones.
//
// The ingest rules (package ingestrules) see each entry of a valid stream first. An entry that they drop is not counted,
// refused or charged to any limit.
//
// Each OTLP record is an event of its own. Equal ones get different timestamps (equal_records.go), and one above the
// default limits of metadata is shortened (shorten.go). Loki's push has neither.
//
// Terms:
//
//   - stream info: what is derived from a label set. It is cached by the text that the client wrote, so the labels of a
//     stream are parsed once.
//   - rejection: a reason why entries were refused, with their number and the text for the first of them.
//
// # Partial success
//
// Every stream and every entry is validated by itself. The valid ones are stored. If others are refused, the answer is
// a PushError that names each reason once. Only two things refuse a whole request: the ingestion rate, and blocked
// ingestion.
//
// # Replication
//
// In a cluster each stream goes to its replica set (replicated_write.go). There is no quorum. If a member fails, the
// push fails over to the next member of the ring. If a member is slow, the next member gets the stream as well (hedged
// request).
//
// If too few members accept the stream, it is under-replicated, with at least one replica, and counted as degraded.
// Hinted handoff follows (hints.go): a hint is written to a log before the push is acknowledged, and replayed to each
// member that becomes available, until the stream has all its replicas (hint_replay.go). A hint is dropped when package
// watermark says that its lines are in the bucket. A barrier of that package drops all hints (end_copies.go).
// If the log grows beyond its size limit, the oldest hints are dropped.
// A cluster that has had fewer members than replicas for hours writes no hints for the members that it lacks.
//
// With or without a hint, the ledger of package completeness records where the replicas of such a stream are before the
// push is acknowledged (exposed_write.go). If it cannot, the push fails. So a query never depends on a hint for its warning.
//
// # Caveats
//
// Push modifies its request: it sorts metadata, truncates long lines and removes refused entries. The caller must not
// release or read the request before Push returns. The hot path takes one read lock per request and allocates no memory
// per entry, unless a rule masks the entry, or it is shortened.
//
// The locks of the tenants and of the cache of streams are never held together. No lock is held while an ingester is called
// for a push. hintStore.working is held during a replay, and is taken before hintStore.complete, which is held while a
// hint is written to the log.
package distributor
