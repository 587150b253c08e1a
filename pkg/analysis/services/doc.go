// Package services sums up all services of a time range: lines, errors, requests and latency. It alone decides which of
// them are in trouble (rules.go), and which come first (runs.go), for the first page, the command and agents.
// Errors and requests are those of package search.
package services
