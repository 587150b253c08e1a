// Package mcp offers the store to agents, as seven read-only tools of the Model Context Protocol (MCP).
//
// The package has no query logic. A tool translates its arguments into requests to the querier, which enforces limits
// and label policies, and writes the answers as short text.
//
// Terms:
//
//   - Handler: serves the protocol over HTTP. It keeps no sessions, so any member answers any request.
//   - ServeStdio: serves the same list of tools over a pipe, and leaves each call to the Handler of a store.
//   - call: the arguments, the time range and the result of one call of a tool.
//   - result: a first line, notes and rows. The first line has the time range, whether the result is complete, and the
//     store's warnings.
//   - candidate: a row that a tool could show, with its urgency.
//   - gap: the mark of a shortened text or list.
//
// One rule cuts a result to its limit and to max_bytes. What most likely tells the cause stays: the leading and the
// urgent rows (cut.go), and the clues of a line (clues.go). The result names what it left out, and says how to get it.
// Only result.render sets the status, and a result that lacks a row or a note, or has a gap, is not complete.
//
// Whoever can push a line controls the text of lines, labels, patterns and alerts. Such text enters a result only
// through the functions of quote.go, so it can neither begin a line nor end its quotes.
package mcp
