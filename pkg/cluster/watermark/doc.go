// Package watermark answers one question: is everything that was acknowledged before some time in the bucket? No other
// package answers it. A line is in the bucket when its chunk is stored and its index rows are uploaded.
//
// Each place that holds a line on its way there, and each way in which a line moves between members, is registered with
// the Tracker of its member:
//
//	Memory     the ingester, until the chunk is flushed
//	Index      the shipper, until the index rows are uploaded
//	Copies     hints, and pushes to replicas that have not answered yet
//	HandOver   chunks and index files that a stopping member gives to its peers
//
// # Watermarks
//
// The watermark of a member is a time before which all lines that it has received are in the bucket. Tracker.Marks
// reads the watermarks and changes nothing. Hints and placements end when the watermark of a holder has passed them.
//
// # Barriers
//
// Tracker.Barrier raises all watermarks to the present. The compactor passes a barrier before it processes delete
// requests. All members finish one step before any member begins the next:
//
//  1. Check that all members answer, and have replayed their write-ahead logs.
//  2. End the copies. Their lines lose no holder, and the next step puts them into the bucket.
//  3. Flush and upload. That includes the lines that copies have delivered until the second step. Remove the flushed
//     lines from the write-ahead log, which would otherwise keep deleted lines on the disk.
//
// Each step waits only for the copies, chunks and index files that existed when it began, so pushes need not pause.
//
// With a single step, a hint could reach a member after its flush, and bring back lines that a request has deleted.
//
// The barrier fails if a member does not take a step, has handed lines over, or has started meanwhile. It also fails
// while a member outside the ring may have lines (completeness.Ledger.Awaited). A member that was away learns of the
// barrier from the processed delete request: it replays no hints (Marks.Cluster), and package app purges its disk.
//
// Tracker.IndexBarrier is the same for index rows alone, which move only by a hand-over. The compactor passes it before
// it removes chunks.
package watermark
