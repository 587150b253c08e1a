// Package pushtool is the command push: it sends files, the journal of systemd and the standard input to a store that
// has Loki's API. Package logfile finds the entries. This package gives them labels and timestamps, and delivers them.
//
// Terms:
//
//   - pusher: collects lines into requests and sends them.
//   - shipper: the loop of `push -follow`. It connects a logfile.Follower, a pusher and the positions file (FORMAT.md).
//   - outbox, parcel: the entries that the shipper has read and the store has not judged yet; a run of them.
//   - lanes: keep equal lines of different logs in one stream apart.
//
// Exit codes: 0, success. 1, it failed. 2, the command line is bad. 3, the store rejected some lines.
package pushtool
