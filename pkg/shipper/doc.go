// Package shipper is the index store of a bucket that many members share. It writes the rows of flushed chunks to local
// index files and uploads them. It downloads the files of other members, and runs lookups over all files.
//
// There are two index stores, boltdb-shipper and tsdb. Their files in the bucket differ, and so do the file names.
// Matchers are evaluated in the same way on both (package series). The local files are the same for both: bbolt files
// with rows. For tsdb they are converted to TSDB files for the upload.
//
// Terms:
//
//   - table: the rows of one day. It consists of the local files of this process, and of the files in the bucket.
//   - head table: receives the rows of a day, with group commit (head.go).
//   - local file: an index file that this process has written, now or in an earlier run. Rows are added for at most a
//     quarter of an hour. Then it is sealed, and uploaded. It is removed after the other members have had time to see
//     the upload.
//   - segment: an immutable part of a local file. Segments are merged as in an LSM tree (segment.go).
//   - copies: local copies of the files in the bucket, in the cache location.
//   - remote table: a table in the bucket: its listing and its files.
//   - series set: the decoded streams of one tenant in a file: ids, labels, and postings by label (series.Set).
//   - pool: the open files, with reference counts. Concurrent lookups share an open file, and its download
//     (singleflight, inflight_call.go). Above the limit of open files, unused ones are closed. An open file is a memory
//     mapping, and has no file descriptor.
//
// # Who owns what
//
// Shipper runs the lookups, and has five parts. No part knows the Shipper, and each uses only those above it:
//
//   - activeDirs owns the names and the marker files in the active index directories.
//   - localFiles owns the list of local files, the state of their uploads, and their losses.
//   - remoteIndex owns the listings, the copies, the notes and announcements of uploads, and the lineages.
//   - bucketMarker notices a bucket that was emptied.
//   - uploader owns the head tables and the files of earlier runs. It writes, repairs, uploads and transfers the local
//     files, and tells package deliveries of them.
//
// # Disk cache
//
// Each index store has its own cache location. If the index store of a day was changed, its table has files of both
// stores. Files are downloaded when a lookup needs them, or before the process is ready (query_ready_num_days). A copy is
// removed when its object is deleted, or when the table was unused for a long time. Above the size limit, the least
// recently used copies are evicted, but never while a lookup reads them. A damaged copy is quarantined and downloaded
// again. Only a few damaged copies are kept.
//
// Copies take their space from the budget of the disk, and give it back on demand (room.go). While the disk has no room
// or cannot be written, files are downloaded into memory and not cached (nodisk.go). Rows for which the active
// directory has no room are uploaded at once, from memory.
//
// # Short forms
//
// Inflating a large bbolt file is much of a first query. So whoever uploads one also uploads its short form, which
// lookups download in its place (short_form.go, FORMAT.md). Only lookups read it, and only for a file that is listed.
// After any fault they read the file. The compactor removes the short forms of the files that are gone.
//
// # Lost files
//
// A copy that is damaged while it is open is downloaded again. A local file that is removed or damaged before its
// upload is written again from memory (repair.go). If that is not possible, as after a crash, a marker file reveals the
// loss, and the lookups of its day on all members have a warning until the operator removes the marker (losses.go).
//
// Lookups also warn of lines that a member has put into another bucket (other_buckets.go, package deliveries).
//
// # Series sets
//
// Files are immutable. The series set of a file is decoded at the first lookup. Its chunk rows are decoded, too, if a
// lookup needs many of them. Otherwise the lookup seeks them in the file by the ids of the matching streams. Sets and rows
// are kept in LRU caches (decoded_cache.go), and removed with the file. A TSDB file has postings of its own: of it,
// the cache of sets keeps only the ids and labels that wide lookups have decoded (series.TSDBStreams).
//
// # Lookups
//
// A lookup opens the local files of a table first, and then the remote files, except the uploads of these local files. So
// it always sees the rows of a file, even if the file is uploaded and removed at the same time. Duplicate rows are merged.
//
// The listings of some stores are eventually consistent. Lookups read the files that were announced, or that a member
// has named in its note when it stopped, by their keys (recent_uploads.go).
//
// A member announces its uploads to the others, with their tables and tenants, and only those listings are renewed
// (changes.go). The names of the listed files are the version of a day, by which results are cached (versions.go). A
// file that nobody has announced, such as a restored one, also ends the lineage of its day (lineage.go).
//
// While the bucket is unavailable, lookups use the last listing and the local copies. The query's result has a warning if
// lines may be missing (unavailable.go).
//
// If a process cannot upload its files before it ends, it transfers them to a peer, which adds them to its local files
// and uploads them (transfer.go).
//
// # Locks
//
// Shipper has no lock of its own. uploader.mu guards the head tables' map and the beginning of the shutdown, and
// localFiles.mu the list of files and the state of their uploads. Three semaphores serialize I/O: uploader.uploadTurn
// the uploads and announcements, localFiles.noting the list of uploaded files, and headTable.turn the commits of a
// table. turn also guards the fields of a headTable that describe its file.
//
// Lock order: the mutex of a remote table, then that of downloads, then that of the pool. The mutexes of lineages and
// recentUploads come after a remote table's, too. That of adoptedFiles is taken before those of the local files and of
// package deliveries. All other mutexes are taken alone, or within localFile.writing, the only one that is held during
// I/O, on the local disk. Long operations, such as a commit, a download or a listing, are only registered under the
// mutex, and other goroutines wait for their results.
package shipper
