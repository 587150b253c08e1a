// Package lokiwal reads Loki's write-ahead log (FORMAT.md). Log finds how each stream ends, which is enough to tell
// whether Loki has flushed the lines of the log. Replay turns the lines into chunks. logstore never writes this format.
package lokiwal
