// Package deliveries finds the lines that a member has put into another bucket than the one that it uses now. It
// reports them as facts of a query, from which cluster/completeness makes the warning.
//
// Terms:
//
//   - delivery: the lines that one disk has indexed for one bucket: their tenants, hours and streams. The member saves
//     it on its disk before it writes their index rows.
//   - receipt: an object with the ID and a number of a delivery. The member raises the number with its first rows of
//     each run, and after each upload.
//   - stray: a delivery whose receipt is not in the configured bucket, or is behind. The member describes it in the
//     bucket, where the other members and logstore check find it.
//
// Names do not identify a bucket: it may get another endpoint, and another volume may be mounted in its place. Receipts
// do. They travel with a copy of the objects, and logstore migrate takes them along, so a bucket that has the lines has
// their receipt. A stray ends only by a receipt, which logstore reclaim writes when it has copied the lines or is told
// to give them up. So every member comes to the same verdict by itself.
//
// The package does not know which bucket is the right one. That only decides how long a stray lasts (expiry.go), and
// whether it makes other members warn (visitors.go).
//
// Lock order: Tracker.asking, Tracker.saving, Tracker.mu. asking is held during requests to the bucket, and saving
// while the file is written.
package deliveries
