// Package querier answers the queries of a tenant, or of several tenants at once. It reads the memory of the ingesters
// and the bucket, through a source that package fanout makes.
//
// A request is first checked against the tenant's limits (limits.go). Then the engine runs it (querier.go), in one run
// or in several (request.go). The source of a request lacks what its label policy hides (package labelpolicy) and what
// is older than max_query_lookback (lookback.go). A search that names a service and exceeds a limit runs again over
// the streams of that service (own_streams.go).
//
// Package tail and those of pkg/analysis are clients of the querier. Tails evaluate pushed lines
// themselves, by the rules of a LiveQuery (live.go).
//
// A fact of one query is a field of its request. The context has only what all queries of a client's call inherit
// (internal_queries.go, warnings.go, the source and the tags), and what the sources of lines need behind
// logql.Queryable (surveys, fetch statistics, memoryanswers.go).
//
// # How a request is split
//
//   - A metric query over a range is cut into splits of time, at multiples of a fixed length. The cache may have
//     results for parts of a split, called extents. Each gap between them is one run (metric_range.go, results_cache.go).
//   - A log query over a range runs one split after the other, in its direction, until its limit is reached. Splits
//     without any line are cached (logs.go).
//   - An instant query with a long window is cut into slices of the window. Their results are cached, too (instant.go).
//
// Runs wait in a queue if very many have begun, except those of rules. It serves the tenant that has computed the least
// so far (package schedule). Package cpupool decides which of the runs compute. A run that failed
// with a temporary error is retried (retry.go). All requests that run, on any member, can be listed and stopped
// (active_queries.go). A request that finds the memory budget taken waits and runs again as a whole (memory.go).
//
// # What is cached
//
// Results of runs are cached, and so are labels, series and sizes of past days (metadata_cache.go). Each has two data
// versions, which are taken before the run, and is valid while either is the same. Both cover the pushes into its time
// range (package dataversion) and the index of its days (fanout.StoredVersions). The local version outlasts uploads and
// compactions. The shared version holds on all members, and outlasts restarts if all lines are in the bucket. The key
// has everything else that the answer depends on, such as delete requests (cachekey.go).
//
// A metric query that times out or is abandoned caches the runs that it has finished (runs.go).
//
// Some results are not cached:
//
//   - those of very recent time, and those that are old enough for retention or max_query_lookback
//   - those of a source that may lack something, for example because a member was missing; package completeness
//     decides that, and which warning the answer has
//   - those that depend on the time at which the query is asked
//
// # Other members
//
// If there are other members, a large query is divided into parts, and the readers run them, or all members if there
// are no readers (distribute.go). Each part has a home, the same for all queries (package schedule). A part is
// one run, or one shard of the streams by their hash (shards.go). Each member reads the same data. It runs one part of
// a query at a time, in turn with its own queries. If a part fails, another member runs it. The same happens if a
// member does not have the same delete requests or the same members yet. A tenant can be limited to a subset of the
// members (shuffle sharding: max_queriers_per_tenant).
//
//	execSharded       a metric query in shards (execShardedLogs: a log query)
//	  execSubexpr     one subexpression: all of its shards, joined
//	    execShard     one shard, on the next free worker
//	      execRemote  on another member, or
//	      execLocal   here: waits in the queue, runs the engine, retries
//
// Only subexpressions of a metric query are cut into shards (engine.Subexprs decides which). A subexpression is a part of
// the expression whose results can be added up or compared. This member evaluates the rest of the expression. Parts of a rate are counts or sums, and sums
// have twice the digits of a float64 until they are complete. So the answer does not depend on the number of parts.
// Parts of max, count and topk run again if a series had entries in several of them (whole_series.go).
//
// Unflushed lines are evaluated by the members that hold them, whatever their target: each gets a share of the streams
// (shares.go). For a quantile they send samples (quantiles.go). A query that mostly reads the bucket gives shares only
// to the members that run all parts (spread.holders).
//
// An estimate of the bytes of lines to read decides how many parts there are (cost.go). It comes from the skip indexes
// of a sample of the chunks (cost_sample.go). A small query is one run on this member, and so is one that skip indexes
// answer. Without other members there are no shards, because one run of the engine uses all processors.
package querier
