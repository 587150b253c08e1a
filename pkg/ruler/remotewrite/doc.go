// Package remotewrite sends samples to receivers by Prometheus' remote write (version 1: protobuf in snappy). A
// write-ahead log keeps the samples that the receivers have not taken yet.
//
// Terms:
//
//   - Writers: has a writer for each tenant with samples.
//   - writer: has a log and any number of targets.
//   - target: a receiver. Its position is the last record that it has taken. The position is saved every second.
//   - record: samples that were appended together, in the form in which they are sent. Records have consecutive numbers,
//     which continue after a restart.
//
// # What is not lost
//
// A record is in the log before Append returns. So it survives the death of the process, but not a loss of power. It
// stays there until every target has taken it, but not longer than Config.MaxAge (4 hours by default). The log of a
// tenant is at most Config.MaxSize bytes long; beyond that the oldest records are dropped. A shorter outage of a
// receiver loses nothing, even if this process dies during the outage. Delivery is at least once: after a crash, the
// samples of the last second may be sent twice. Receivers accept that.
//
// Some failures are retried until the record is too old: network errors, redirects that cannot be followed, 429 and 5xx.
// Any other 4xx is final, as the specification of remote write requires: the receiver has taken what it could of the
// request. Its samples are dropped and counted as failed. Some receivers reject a whole request if they already have one
// of its samples, so records that may have been sent before are sent alone.
//
// A new target gets the records from the moment it was configured. Each target gets its records in order, by one
// request at a time.
//
// Locks: Writers.mu guards the table of writers. writer.mu guards a log and its records in memory. Append holds
// writer.mu while it writes to the log, so the records are in the log in the order of their numbers. Sending holds no
// lock.
package remotewrite
