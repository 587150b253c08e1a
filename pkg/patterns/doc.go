// Package patterns detects the templates of log lines at ingest (log template mining), and counts how often each
// template occurs.
//
// Terms:
//
//   - Miner: counts the lines of one stream by template.
//   - Store: has a Miner for each stream of each tenant.
//   - Members: trains the Store with the streams that this member owns, and queries the other members for their
//     templates.
//   - sampler: selects the lines that are mined, if all would take too much CPU time.
//   - Aggregates: counts the lines and bytes of streams by level. The counts are pushed as streams of their own.
//
// Package miner finds the templates. A Miner counts the lines of each template by level, and bounds the number of
// these series: a new one replaces the least recently used one.
//
// A pattern is text for the filter |>. That filter matches every line that the pattern counted: white space in the
// pattern is that of the line, and an omitted part of the line is a wildcard.
//
// Lines are counted in steps of Config.Resolution (ten seconds by default). The counts are dropped after Config.Keep,
// and earlier if they exceed Config.MaxBytes.
//
// A Miner is not safe for concurrent use; a Store is. Lock order: the Store's mutex, then that of a stream.
package patterns
