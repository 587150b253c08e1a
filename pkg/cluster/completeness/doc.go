// Package completeness decides whether an answer is complete, and whether it may be cached. No other package decides
// that. The others report facts and obey the verdict:
//
//	distributor      where the replicas of a write are       Ledger.Expose, Ledger.Pin, Ledger.Record
//	watermark        which lines are in the bucket           Deps.Watermarks
//	wal              whether the log has lost records        Deps.WAL
//	ring             whether Loki runs in the cluster        Deps.Lokis
//	fanout           which members a read went without       Read.Miss
//	fanout           which members a survey went without     Read.Scope says whom later reads may skip
//	fanout           what a read-only store cannot see       logql.FetchStats
//	store, shipper   which objects could not be read         logql.FetchStats
//	querier          warns, and caches, as it is told        Of
//	querier          fails a strict request                  Refusal
//
// The package never asks why a member is missing. A dead process, a silent machine and a refused connection are the
// same to it.
//
// # The rule
//
// A line is safe from the loss of members when its chunk and its index rows are in the bucket. Until then only its
// holders can return it: the members that stored it. So an answer lacks a line exactly if all holders of the line are
// missing from the read.
//
// A regular write has as many holders as the replication factor, in as many zones if the ring is zone-aware. No
// regular write is lacking while fewer members than the replication factor are missing, or while the missing members
// are in fewer zones than that.
//
// Any other write is exposed. Its Placement names its holders, or their zones if only zones are lacking. The member
// that acknowledges such a write answers for the placement until hints have completed the replicas, or until the lines
// are safe. No exposed write is lacking while each placement has a member that answers, or a zone in which all members
// answer.
//
// The rule (rule.go) is these two conditions, and a third one: the reader must know all placements.
//
// No member can read the lines that Loki holds. So no answer is complete while Loki runs in the cluster.
//
// # The register
//
// Each member that takes pushes has a record in the bucket, with its placements (record.go). A member acknowledges an
// exposed write only after a listing has shown a record with its placement. So only the first writes of a placement
// wait for the bucket, and regular writes never do.
//
// A read that misses a member uses a listing from after its request began. That listing has the placements of all
// writes that were acknowledged before. The reader does not know all placements if the listing fails, or if a member
// has no record there, or has a record which says that it does not wait. That one condition covers members of earlier
// releases, members with another bucket, and logstore.accept_unrecorded_writes.
//
// That condition also lets a cluster with fewer members than replicas restart during an outage of the bucket. A process
// that has written no record yet does not wait for a write that all known members hold: a reader finds either no record
// of that process, or a record with the placement.
//
// A member never changes the placements of a record. It writes the next record under a new key, and removes the older
// ones later. So a request that the bucket executes late cannot take a placement back.
//
// # The register and the log
//
// A record has the identity and the position of the member's write-ahead log, and the log has the factor and the zone
// under which its lines were placed. A process compares the two before its first record (resume.go).
//
//   - If the log does not reach the position of the last record, the disk counts as lost. It makes no difference
//     whether the log was removed, cut, disabled, restored or cloned.
//   - The record keeps the weakest factor and zone awareness of the log, the last record and the configuration, until
//     all members have flushed.
//   - Lines that no record describes, such as those of a single store, are exposed with this member as their holder.
//
// # Members that are not in the ring
//
// A record whose member is not in the ring is a departure (departure.go), and so is a member that the ring loses.
//
//   - A member that has left with all its lines in the bucket, or transferred (transfers.go), says so in its last
//     record. Reads do not miss it, and it counts as outside the ring even if the ring still lists it (Ledger.Members).
//   - Any other member may be running: it was removed during a partition, or has started behind one. Reads miss it like
//     a member of the ring, for as long after its last record as the ring would keep a dead one. The ring keeps dead
//     members longer while answers lack their lines (Holds).
//   - After that time, or if an operator has given the member up, it is only a missing replica, until the members of
//     the ring have flushed what they had when it departed. It causes a warning only together with another missing
//     member. The same holds for the former disk of a member, and for a member that could not record its stop.
//   - No flush makes up for the lines that a stop has left behind once all their disks are gone (unfinished.go).
//     Such a gap concerns only the reads of times that these lines can have.
//
// Members say in their records which absent peers they have outlived (outlive.go). A departed member does not count
// together with missing members that have outlived it, because they share no line outside the bucket.
//
// A dead member may still come back with its disk, and with it lines that were deleted meanwhile. So the compactor
// waits for it (Awaited), unless an operator has given it up.
//
// A read that misses no member could only miss one that it has never heard of. For that it uses a listing that is at
// most viewLifetime old. In return, a member that enters the register while it does not reach all others waits for that
// time (Visible). The same holds for a dead name whose record has lapsed, so that it costs reads no listing.
//
// # Repair
//
// A replica that is lost for good is not made again. Instead each survivor flushes the lines that it had at the time of
// the loss, and uploads their index rows (repair.go). A loss is a former disk, a member that was removed or replaced,
// or a hand-over to too few peers (losses.go, transfers.go). The rule does not rely on a repair: it learns of that
// flush as of any other.
//
// # Caching
//
// An answer with a warning is never cached. Neither is a complete answer during which a member has failed, or that was
// read from an old listing of the index. A missing member may flush lines without a reader hearing of it. Its record
// counts the placements that have ended: when that count changes, the reader lists the index again, and cached results
// get another data version (Read.Version).
//
// # Strict requests
//
// A strict request fails where another one would get a warning of missing lines (strict.go). Package api says which
// requests are strict. The member that got the request decides, so the parts that other members run are never strict.
//
// # What the rule cannot know
//
// The lines of a member that an operator has given up are written off until the member writes its record again. So are
// those of a member that has reached neither peers nor bucket for longer than the ring keeps it. A member that is not
// in the reader's ring is not noticed while the reader cannot list the bucket, or before the process of that member
// has reached the bucket. A log that has gone back is not noticed if the register has no later position of it, and the
// log itself cannot tell (package wal).
//
// Lock order: the turn of Ledger.publishing, the turn of Ledger.listing, Ledger.syncing, the lock of the ring,
// Ledger.mu. Only the turns are held during requests to the bucket. Read.mu and Ledger.saving are taken before
// Ledger.mu, and Ledger.saving is held while the file of placements or the note of the log is written. Repairer.mu is
// taken before Ledger.syncing.
package completeness
