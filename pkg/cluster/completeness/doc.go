// Package completeness decides whether an answer is complete, and whether it may be cached. No other package decides
// that. The others report facts and obey the verdict:
//
//	distributor      where the replicas of a write are       Ledger.Expose, Ledger.Pin
//	rpc              which peers answer or refuse pings      the Ledger is its rpc.Witness
//	fanout           which members a read went without       Read.Miss
//	fanout           which members a survey went without     Read.Scope says whom later reads may skip
//	store, shipper   which objects could not be read         logql.FetchStats
//	querier          warns, and caches, as it is told        Of
//
// # The rule
//
// A line is safe from the loss of members when its chunk and its index rows are in the bucket. Until then only its
// holders can return it: the members that stored it. So an answer lacks a line exactly if all holders of the line are
// missing from the read.
//
// A regular write has as many holders as the replication factor, in as many zones if members have zones. No
// regular write is lacking while fewer members than the replication factor are missing, or while the missing members
// are in fewer zones than that.
//
// Any other write is exposed. Its Placement names its holders, or their zones if only zones are lacking. The member
// that acknowledges such a write keeps the placement in its Ledger until hints have completed the replicas, or until
// the lines are safe (stored.go). Members exchange their placements with every ping, as a report. No exposed write is
// lacking while each placement has a member that answers, or a zone in which all members answer.
//
// The rule (rule.go) is these two conditions, and a third one: the reader must know all placements.
//
// # Why the reader knows all placements, or knows that it does not
//
// The answer to a ping is a lease. The member that answers promises not to acknowledge a write with a new placement
// for the time of the lease, unless it has told the other member first, or has found that the other member does not
// run. A member that has just started assumes that all peers hold a lease. Only the first write of a placement waits
// for this, mostly for one round trip.
//
// So a report is current while its lease lasts. A refused connection extends the lease, because a process that does
// not run acknowledges nothing, and its successor keeps the promise. The report of a dead member stays current as long
// as the refusals follow each other without a gap. There is a gap if the member was unresponsive before it died, if
// the reader was frozen, or if the reader has restarted. The reader then takes the report from a peer that has seen no
// gap. If there is no such peer, the dead member may have acknowledged lines alone, and the answer has a warning.
//
// An idle member pings only some of its peers every second (witnesses.go). A member without lines holds leases like any
// other, but has no report that matters (lessees.go).
//
// # Members that are not in the ring any more
//
// A member that leaves by itself has made its lines safe. A dead member that the ring removes has not: its replicas
// count as missing until the other holders have flushed, for Config.Horizon at most. The same goes for the former disk
// of a member that starts with an empty one. Such replicas cause a warning only together with a member that is still in
// the ring, so that removing a member ends the warnings about it. The ring keeps dead members longer while answers lack
// their lines (Ledger.Holds). The remaining members adopt the placements of a member that is gone.
//
// A member that the ring has removed may still come back with its disk, and with it lines that were deleted meanwhile.
// So the compactor waits for it (absent.go).
//
// # Caching
//
// An answer with a warning is never cached. Neither is a complete answer that was read while a member was failing, or
// from an old listing of the index: the data version of such an answer may not show what has changed. The same verdict
// decides whether cached results may be used (fanout.DataVersions).
//
// # What the rule cannot know
//
// A member that joins while it is cut off from the reader is not in the reader's ring. A new disk is noticed only by
// peers that have been running since the member had the former one. A member of an earlier release sends no report:
// its writes count as having two holders, or one while it has hints.
//
// Lock order: Ledger.syncing, the lock of the ring, Ledger.mu. Ledger.saving is taken before Ledger.mu, and is held
// while the file of placements is written. No lock is held during a call.
package completeness
