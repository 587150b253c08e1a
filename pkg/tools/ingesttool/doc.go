// Package ingesttool is the command `logstore ingest-rules`. It tries ingest rules on a log file, by pushing the lines
// to a distributor of its own that stores nothing. So it shows what a store would do, with the same labels and levels.
package ingesttool
