// Package lokiwal reads from Loki's write-ahead log how each stream ends (FORMAT.md). That is enough to tell whether
// Loki has flushed the lines of the log. logstore neither writes nor replays this format.
package lokiwal
