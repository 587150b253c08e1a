// Package search translates a search, such as service:orders status:5xx timeout, into LogQL, and explains a search
// that finds less than it may be meant to. Package searchexpr has the syntax, and package pipeline the evaluation.
//
// Pipes and subsearches are shorthand for LogQL, too. Resolve replaces each subsearch by its values (resolve.go). Run
// writes a query for each column (columns.go), joins their results (table.go, histogram.go), and applies the other
// pipes to the rows (rows.go) or to the lines (ranking.go). It reads no line itself. The lines may also be those of any
// log query (lines.go), and a table may have rows by time (intervals.go).
//
// Translate is a function of the text alone. Advise looks at stored lines, and adds nothing but notes and
// suggestions. FindNearest alone says where the lines of an empty time range are, for the commands, the page and MCP.
// All lookups run with the context of the request, so they obey the request's label policy.
package search
