// Package migrate copies days and state from one store to another, or indexes them under another schema. It has the
// work of the command `migrate`; package admin has its flags and its output.
//
// A run reads, decides and applies, in this order. It writes nothing before every decision is made, and never changes
// the source. decide.go has the decisions as pure functions of facts, plan.go and history.go read the facts, and
// apply.go writes. No fact is a modification time, because a copy of a bucket changes all of these.
//
// The order of harm is a lost line, then a deleted line that returns, and then a needless refusal. So:
//
//   - A line of the source is left out only if the destination has processed a request for it, the source has not, and
//     the request was meant for that line: the source has it, too, or is the destination's own snapshot, or the
//     operator says so.
//   - A line leaves the destination only if a request that the source has processed matches it, the source no longer
//     has it, and its chunk came from the source.
//   - If either is in doubt for a line that matches, the run fails.
//   - A chunk of an earlier run also leaves the index if the source has all of its lines in other chunks.
//
// A verification does not trust the index that the copy has used. It also lists the source's objects (fsck.Audit).
//
// The requests are copied last and unchanged, so an interrupted run leaves no request that reads processed too early.
// FORMAT.md describes what the destination remembers of its sources.
package migrate
