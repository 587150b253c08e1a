// Package memberdir owns the local directory of a member. It names the files that more than one package needs, says in
// what state a store has left the directory, and recovers the lines that a start finds there.
//
//   - Dir: the names, the lock, and the Status for which backup and migrate ask.
//   - DeletesNote: up to which delete request the lines on the disk are current.
//   - Recovery: removes the lines of missed delete requests, and replays the logs that Loki has left.
//
// The packages that write the other files own their formats: docs/internals/files.md lists them.
package memberdir
