// Package dataversion has the data versions of cached query results: write counters that show whether anything was
// written into a time range since a result was cached. So the results cache is never stale: an entry that arrives an
// hour or a year late invalidates the cached result.
//
// Terms:
//
//   - WriteCounters: belongs to one member. For each tenant and minute it counts the pushes that had entries in that minute.
//   - epoch: a random number of a WriteCounters. It is new at each start of the process, and each time the member loses
//     another member.
//   - State: the counters of one member for an interval.
//   - Versions: the States of all members that a query reads.
//   - hash: a number that Versions.Hash returns for an interval. Two hashes are equal only if the members are the same,
//     none of them has a new epoch, and none has stored an entry of the tenant in the minutes of the interval.
//
// How it is used: take the hash before the query runs, and cache it with the result. The result is valid as long as a
// new Versions returns the same hash. A member calls RecordWrite after the entries can be read and before the push is
// acknowledged. So a query that missed the entries has an older hash.
//
// A member that joins or restarts adds a new epoch to every hash. When a member leaves, fails or is removed from the
// ring, its counts are missing, while the lines that it stored are in the bucket. Without a countermeasure the hashes
// of the remaining members would be the same as before it joined. So each remaining member renews its epoch
// (WriteCounters.Renew) before it answers a query without that member. A hash is computed in the same order: first the
// list of members, then their States.
//
// So these versions last only as long as all members do, and know nothing of lines that are restored to the bucket.
// fanout.StoredVersions combines them with the state of the index.
//
// Caveat: when a tenant has too many minutes, the oldest ones are counted together. That changes their hashes once.
package dataversion
