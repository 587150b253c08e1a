// Package remotequery lets one member query the memory of another: the lines that are not in the bucket yet, and the
// pushes as they arrive. It has both ends of these calls. Package rpc carries them, and FORMAT.md has their messages.
//
// A member offers its lines with Serve, and other members read them through a Querier, which is a logql.Queryable:
//
//	Querier.Select           sends a selection with its filters, its share and the caller's digests (querier.go)
//	handlers.serveSelect     selects the streams in the member's Source (server.go)
//	  selectEncoder.chunk    chooses the form of each chunk (select_encoder.go)
//	remoteChunk.Open         fetches a chunk that was not sent; remoteIndex.Read fetches some of its blocks
//
// The member sends as little as it can. It leaves out the streams that the caller has too (digests.go), and sends only
// the slices of those that the caller has for the most part (slices.go). Of other streams it sends the matches of a
// selective filter (matches.go), or the IDs of a large chunk's blocks (replica_blocks.go). It holds the chunks until
// the caller's context ends (selections.go). What the member could not read is named in the header of the response
// (lost_objects.go).
//
// Adjacent releases run in one cluster, so a member serves all versions of the call select, and a Querier falls back to
// the earlier ones.
//
// Observe and ServeObserve stream the pushes of a tenant, for live tails.
//
// Locks: selections.mu and pushQueue.mu are not held during I/O, nor both at once.
package remotequery
