// Package wal is a write-ahead log: numbered segment files with records and their checksums. It does not interpret the
// content of a record.
//
// Terms:
//
//   - record: what one Append writes.
//   - segment: one file of records. After the log was closed, its last segment is never appended to again. The first
//     record after Open begins a new segment.
//   - group commit: one of the concurrent appenders, the leader, writes and syncs the records of all of them.
//   - damage: a part of a segment without a valid record, or a missing segment. It is always reported, with file and
//     offset. The records after it are still read, in the same segment and in later ones.
//   - torn tail: the end of the last segment, if no valid record follows. Open cuts it off and lists it in Repairs.
//
// # Durability
//
// A record is acknowledged after write(2). So it survives a crash of the process, but not a power failure. With
// Config.Sync it is acknowledged after fsync, unless Config.MayDelaySync lets a timer sync it within a second. That
// timer runs only while some record is not synced.
//
// A partial write is truncated, and the next Append tries again. When the disk is full, the error is an ErrNoSpace. A
// failure changes nothing else in the log, so appending goes on as soon as there is space again. No file is created
// before the first Append. So a log can be opened and read on a full disk.
//
// # Lost segments
//
// Somebody else may remove, replace or cut a segment, or the directory, while the log is open. Before each group commit
// the leader checks that the file is in place, at the cost of one stat(2). If it is not, the group begins a new
// segment, in a new directory if necessary. So no record is acknowledged into a file that a restart would not find.
// Verify checks the other segments. Stats.Lost tells the owner of the log that earlier records are gone.
//
// # Identity
//
// An Identity gives the logs of a member an ID and a position, and writes them with the extent of each log before a
// commit is acknowledged. The next run keeps the ID only if it can rule out a loss:
//
//   - The segments have all bytes of the extents.
//   - The logs were sealed or closed, or they are the same files on a machine that has not restarted. A copy of an open
//     log looks like a crash at the time of the copy, and so does a log whose end a power failure has taken.
//
// That leaves old copies of closed logs, and snapshots of the disk's blocks. Only a Mark that was kept on another disk
// shows these.
//
// # Locks
//
// Log.mu guards the queue, the list of segments and the logical end. It is never held during I/O. Only the leader of a
// group commit may use the file that is being written. While there is no leader, the holder of Log.mu may take it away.
// Identity.mu is taken before Log.mu, and is held while the identity file is written. So is Log.syncing, during a
// delayed sync.
package wal
