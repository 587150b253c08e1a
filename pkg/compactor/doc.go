// Package compactor merges the index files of each day and merges small chunks, and compresses the chunks of past days
// again (recompress.go). It applies retention and delete
// requests, and removes objects that nothing references any more (garbage collection). Only one member of the cluster,
// the leader, does this at a time.
//
// Terms:
//
//   - pass: one run of the leader over all tables. It holds what it has read (pass.go).
//   - verdict: which chunks the retention keeps. A pass has one only if it could read all inputs (verdict.go).
//   - lock: an object in the bucket that names the leader. The ring proposes a member; the lock decides (leader
//     election). Each holder has a fencing token, the fence, and a lease that it renews (package leader).
//     Each bucket of the index has a lock, and is changed only by its holder. Clusters that share a bucket take turns
//     (turns.go).
//   - notice: an object with which the leader announces a write, or tells all members of a change. Each member reads
//     the notices through a leader.Watch.
//   - table: the index of one day. It has common files, which hold all tenants, and files of single tenants.
//   - compaction group: the rows that become one new file: either those of the bucket "index" of all common files, or
//     those of one tenant.
//   - plan: what a pass removes from a compaction group and adds to it: expired chunks, chunks that are deleted or
//     rewritten, and small chunks that were merged.
//   - manifest: an object that lists the index files which new files supersede, and when the old ones may be removed.
//   - deletion marks: an object that lists chunks whose rows were removed or are not written yet, and when the chunk
//     objects may be removed unless a table references them (package marks).
//
// # Who owns what
//
// Compactor holds the lock, and calls its parts in the order of a pass (pass.go). No part knows the Compactor: each
// gets its dependencies when it is built (parts.go), and what the pass has read as arguments.
//
//   - supersededFiles removes the index files of manifests that are due.
//   - retentionState owns the schedule, the forecast, the claims of other clusters and the history of the disks. It
//     gives a pass its verdict and its tableExpiry.
//   - deleteState owns the progress of delete requests. It gives a pass its dueRequests, and finishes them.
//   - tableCompactor owns the backlog and what earlier passes found in the tables. It runs a tableJob for each table
//     that needs work.
//   - garbageCollector removes the chunks of deletion marks that are due.
//
// These steps share two stores. tableStore lists, fetches and publishes tables, and owns the working directory and the
// list of unreadable index files. markStore lists and reads deletion marks, and owns their last listing.
//
// # What a pass costs
//
// A pass lists the files of all tables together (survey.go). It opens a table only for the tenants whose files need
// work (needs.go), so late lines of one tenant cost nothing for the others. The tables that wait are the Backlog.
//
// The chunks to merge are cut into tasks of whole streams (merge_queue.go). When a table has waited for
// Config.SpreadAfter, other members run tasks, too (workers.go). They only write new chunks and their marks. The leader
// alone writes index files and manifests, and removes objects.
//
// # How a table changes
//
// Every change has two phases. In the first phase the new chunks, the new files, the deletion marks and the manifest
// are written, in this order. Readers now see old and new files together. This is harmless: equal rows count once, and
// equal entries are deduplicated.
//
// In the second phase the old objects are removed. Old index files are removed after Config.Grace, when every reader
// has a listing with the new file. Chunks are removed after Config.DeleteDelay. But they are kept until
// Config.Staleness has passed since the removal of the last file that referenced them, because lookups may still use an
// older listing (stale_rows.go).
//
// A crash may leave rows and chunks behind. The next pass finds the rows in the tables, and the chunks by the deletion
// marks that precede every new chunk (new_chunks.go). What is removed depends only on what is in the bucket, never on
// the state of an earlier pass. In particular, a chunk is removed only if no file of any of its tables references it,
// and no member has yet to upload such a file (late_rows.go). An expired chunk also needs the verdict (sweep.go). An
// earlier pass can only delay a removal: the marks of a restored backup wait for the rest of it (restore.go).
//
// A chunk that cannot be read holds up only the work that needs it (unread_chunks.go).
//
// A chunk whose flush was interrupted is in no table. Delete requests find it by a listing, and wait a day for its
// row (orphans.go). They also remove the skip indexes of the chunks that have gone from their time ranges (erase.go).
//
// # Retention
//
// Package retention decides what expires. Each pass advances its schedule (retention_schedule.go) with the claims of
// other clusters (other_clusters.go), and publishes what a waiting change will delete (preview.go). Expired chunks come
// back if the retention is corrected before their removal (undo.go). A full disk is the one exception to the two phases
// (disk_room.go).
//
// # A pass whose lease has ended
//
// A pass is bound to the fence with which it began. A renewal never takes another fence, and never revives a lease
// that has ended (leader/lease.go). The context of the pass has a write guard, so that no bucket starts a write for it
// after the end of the lease, whichever package asks for the write (objstore.Guarded).
//
// But a process may freeze between the guard and the request. The request is then a late write: it may take effect at
// any time, even after whole passes of a successor. No write that follows it takes place. A late write is either
// harmless, or it was announced by a notice. The guard let the announced write through after the notice was stored, so
// the notice is older than the end of the lease, and every successor finds it before it changes anything (TakeOver).
//
//   - A new chunk is referenced only by index files that are uploaded after it. So no query finds a late one. Its
//     deletion mark was stored before it, and is kept as long as the notice of a write.
//   - An index file would bring back rows that the successor has removed, so it is announced. The successor treats the
//     announced files that exist like all files, and revokes the others (leader/revoke.go). Lookups and passes ignore a
//     revoked file, and the next pass removes it. Until then Loki and older releases see it. No row is lost with a
//     revoked file, because the manifest that would supersede its sources was never written.
//   - A manifest is written after all of its files. So the successor has found these files, and their rows replace
//     those of the superseded files whenever the manifest arrives. If the successor has replaced them, the manifest is
//     dropped. A late update or removal of a manifest repeats what was due.
//   - The removal of an index file was due, and its replacement existed. A successor does not undo that.
//   - Deletion marks only propose chunks. Each is checked against the tables before it is removed.
//   - The removal of a chunk would lose lines if the same chunk were written again, so it is announced. The leader
//     waits until the members have read the notice, and then spares the chunks that are young. While the notice exists,
//     ingesters and the leader give new chunks other keys (condemn.go), as does a member that cannot read the notices
//     (leader.KeyCheck). A record of rewritten chunks is announced in the same way, because it would hide lines in such
//     a chunk.
//   - The table of delete requests has numbered copies, by which readers recognize a late one (package deletes). An
//     event is removed only when the table has it.
//   - The retention in force is announced. The successor does not trust it, and keeps all for Config.ShortenAfter.
//   - An expiry record only proposes chunks for an undo, which checks that they exist and were not replaced. It gives a
//     condemned chunk another key.
//   - A horizon is a new object each time, and the latest times of all objects count.
//   - Bundles of skip indexes describe immutable chunks. A late one is outdated, and a missing one is built again.
//     The leader applies the processed delete requests to a late one (erase.go).
//   - Other members write only new chunks, their marks and bundles, under a guard of the leader's fence (delegate.go).
//   - A late object of the lock has a lower fence than that of the successor.
//
// The notice of a write that was not finished is kept for 30 days. That is the longest freeze that is provided for.
//
// # Cached results
//
// Before a pass publishes what retention removes, it raises the horizon: the time before which lines may be missing
// (leader.Horizon). Lookups lack these lines after Config.Grace at the earliest. By then each member has read the
// horizon, or knows that its Watch is out of date. In both cases it uses no cached result of those times.
//
// # Memory
//
// Rows are streamed from memory-mapped files into the new file. The memory that a pass needs does not grow with the
// table. It grows with the streams that have retention rules of their own, the chunks that are rewritten and the
// streams that lose chunks.
//
// # Index stores
//
// All of this works on rows, whatever the index store is (convert.go). The files of a tsdb table are converted to rows
// when they are fetched. A compaction group of such a table belongs to one tenant. It becomes a TSDB file when it is
// published, and for that its streams and chunks are held in memory. If a file belongs to another index store than that
// of the period, it is converted to the format of the period.
//
// Caveat: a delete request is processed when the new files of all its tables are published. Readers can find the old
// chunks for some time after that. These chunks are recorded, and the request still hides lines in them, and only in
// them (package deletes).
//
// # Locks
//
// Passes do not overlap, and the steps of a pass run one after the other, so the parts need no lock. What the jobs of
// the tables share has a mutex of its own: seenTables, dueRequests, badFiles, Backlog and the status. The mutex of the
// status is taken before that of the leader's lock. None is held over I/O.
package compactor
