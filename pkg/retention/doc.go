// Package retention decides which chunks expire, by age and by size. The compactor, the preview of `config check` and
// the web page all get their answers from a Decision.
//
// Terms:
//
//   - Policy: the retention settings of one cluster: periods by tenant and by stream, and size bounds.
//   - Schedule: the policies that are in force on a bucket.
//   - Claim: an object with which a cluster publishes its policy to the other clusters that use the bucket.
//   - cutoff: a time in milliseconds. A chunk that ends before its cutoff is expired.
//   - Usage: the bytes of each day on the local disks, and how full these disks are.
//
// # The rule
//
// A chunk expires only if every policy in force expires it. These policies are in force:
//
//   - the policy that this cluster has now;
//   - the policy of each other cluster that has a claim;
//   - each policy that was one of those less than a delay ago. A bucket without a schedule has kept everything.
//
// So a longer retention holds at once, and every change that deletes more waits for the delay, whether it is a first
// retention, a lowered bound, a lost override or the end of another cluster's claim.
//
// An expiry can be undone until the chunk is removed: the compactor puts a chunk back into the index when a current
// policy keeps it (Schedule.Outlook).
//
// # Size bounds
//
// A size bound expires whole days, oldest first, and only in the periods whose chunks are on the disk that is too full.
// Today never expires. size.go says how the files of other programs count, and when chunks are removed without a delay.
//
// Only Claims does I/O. No type is safe for concurrent use, except for Decision and Policy, which are immutable.
package retention
