// Package bundler maintains the skip indexes while the store runs. It builds the missing ones of past days, and merges
// the small bundles of a day into large ones, also before the day is over (open_days.go). Each pass of the compactor
// calls Bundler.Pass, which does a part of this work. Queries never wait for it.
//
// Terms:
//
//   - job: the work on the bundles of one tenant and one day (job.go). A job runs only if the tenant's index files or
//     bundles have changed since its last one.
//   - owner: of the bundles that have the skip index of a chunk, the one that keeps it (plan.go). A bundle that owns
//     nothing is removed.
//   - generation: 0 for the bundle of a member. A merged bundle has a higher generation than its sources, and so takes
//     over their chunks.
//   - Task: the merge of as many bundles as fit into the memory budget (merge.go). Any member can run it.
//   - BuildTask: the build of the skip indexes of some chunks (build_task.go). Any member can run it.
//   - note: an object that says that a table, or some of its tenants, need no work (notes.go).
//
// # What is written again
//
// A large bundle is written once, and removed whole. Small bundles are merged by size tiers, so late lines cost a
// multiple of their own bytes and not those of the day. The skip index of a removed chunk has values of its lines, so
// it must go, too. But its bundle is rewritten only when the tenant's index of the day has not changed for an hour. So
// a day that retention shortens in every pass is not rewritten. Delete requests do not wait for that: package compactor
// erases their skip indexes itself.
//
// # Builds
//
// A pass first reads the tables that have changed, merges their bundles, and counts the chunks that need a skip index
// (left.go). In the rest of its time all members build them (builds.go), from the newest day on. Bundles of an earlier
// version are not used, and are removed when their day is rebuilt.
// The mutex of a task's results is held while it writes a bundle.
//
// # Copies
//
// A job also merges the bundles with the copies of tiny chunks, and removes their sources at once. After all builds,
// the leader copies the tiny chunks that members have left out (copies.go). Twice a day it drops the copies of chunks
// that were removed from outside (missing_chunks.go).
//
// # Read-only buckets
//
// A refused write fails a pass only if it would have erased something (refused_writes.go).
//
// # Falling behind
//
// A pass starts no work after Bundler.PassTime, so that retention and delete requests do not wait for it. When work has
// waited for Bundler.SpreadAfter, other members run merges, too (workers.go). They only write new bundles. The leader
// alone plans, removes bundles and writes notes.
//
// # Interruptions
//
// Every decision follows from the bundles in the bucket, so a pass goes on where another one has ended, and a task may
// run twice or late. No skip index is lost: a bundle is removed only after its replacement has existed for so long that
// no query uses an older list of bundles.
package bundler
