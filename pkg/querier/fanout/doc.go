// Package fanout merges several logql.Queryables into the one that queries read.
//
//   - Members: the memory of all members. Each entry has replicas on several members, which are deduplicated, so an
//     answer may be complete even if some are missing; package completeness decides that. There is no read repair:
//     hinted handoff (package distributor) restores missing replicas.
//   - Union: joins sources, such as the members' memory and the bucket. The source with the newest entries must come
//     first. Then a chunk that is stored during the query may be seen twice, which the engine corrects, but it is never
//     missed.
//   - Tenants: merges the data of several tenants (multi-tenant queries). The label __tenant_id__ has the tenant of a
//     stream.
//   - Limited: checks each lookup against the tenant's limits.
//
// A Select of the engine passes them in this order; app.newQuerier connects them:
//
//	Tenants -> Union -+-> deletes.QueryFilter -> Members -> ingester, remotequery.Querier
//	                  +-> deletes.QueryFilter -> Limited -> store -> shipper
//
// Two more types gather what is stored on all members: Tailer for tails, and DataVersions.
//
// # Answers in place of lines
//
// Shares (shares.go) lets the querier evaluate each stream on a member that holds it. It asks the members for the sizes
// of their streams, unless a recent query has. The evaluating member reads only what it lacks of the other replicas
// (replicas.go). For streams that it does not hold, members apply the filters of a query, and send the matches.
//
// # Surveys
//
// DataVersions asks all members once for a request and a tenant (survey.go). Each answers with its write counters for
// the results cache (package dataversion), with the hours of which it holds lines that others cannot find in the
// bucket, and with the position of its announcements of index files. Package completeness says whom the reads of the
// request may then skip (inquiry.go). The members that execute parts get the survey with their part. Results of times
// of which nobody holds lines are versioned by the index (stored.go).
//
// A request that has one read and cannot use the cache makes no survey: the read itself asks each member once.
package fanout
