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
//	Tenants -> Union -+-> deletes.QueryFilter -> Members -> ingester, rpc.RemoteQuerier
//	                  +-> deletes.QueryFilter -> Limited -> store -> shipper
//
// Two more types gather what is stored on all members: DataVersions for the results cache (package dataversion), and
// Tailer for tails.
package fanout
