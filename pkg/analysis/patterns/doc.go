// Package patterns finds the patterns of log lines (log template mining), and counts the lines and bytes of each.
//
// Terms:
//
//   - Finder: answers a request. It mines the stored lines: all lines, or a sample (package logql/sample).
//   - Miner: counts the lines of one service by pattern and level. Package miner finds the templates of messages. For
//     an access log, the pattern has the method and the path of the request (request.go, routes.go).
//   - Aggregates: counts the lines and bytes of streams by level. The counts are pushed as streams of their own.
//   - Service: the work in the background. It feeds and pushes the Aggregates.
//
// A pattern is text for the filter |>. That filter matches every line that the pattern counted, except for empty lines:
// white space in the pattern is that of the line, and an omitted part of the line is a wildcard. An event without a
// body has a filter on its metadata instead (events.go). The filter may find lines of other patterns, too, so a
// Selection adds what tells them apart. It is derived from examples of each pattern (overlaps.go), and so are the
// stages that make fields of wildcards (wildcards.go). For a path with wildcards, a Selection has a regular expression
// instead, which keeps each wildcard within its segment (routes.go).
//
// A Miner is not safe for concurrent use; the other types are.
package patterns
