// Package logcli has the client commands for a running store: query, instant-query, tail, labels, series, stats, volume,
// volume-range, detected-fields, patterns, fmt and delete. They are the commands of logcli, with the same flags
// and environment variables. They work with every store that has Loki's API.
//
// Only results go to the standard output, so they can be piped: `push -input=jsonl` reads what `query -output=export`
// writes. Notes, common labels, statistics and progress go to the standard error.
//
// Terms:
//
//   - reading: the front part of all commands that read logs: argument, time range, and the note on an empty result.
//   - pager: fetches the entries of a log query page by page. So a query can go beyond the store's limits on entries
//     and on the time range. Pages overlap at one timestamp, and duplicates are dropped.
//   - exporter: gives the pager its pages from one streamed response, if the store has that route.
//   - follower: keeps a tail open. After an interruption it queries the lines that it missed, and shows each line
//     once.
//   - partFlags: a long download. Each part of its time range has its own file, so an interrupted download can go on
//     later.
//   - printer: writes entries as text, raw lines or JSON.
//
// Exit codes: 0, success, whether something was found or not. 1, it failed. 2, the command line is bad. 3, lines
// may be missing. With -fail-if-empty that gives 1, and 3 means that nothing was found.
package logcli
