// Package services sums up all services of a time range for the first page: lines, errors, requests and latency.
// Errors and requests are those of package search.
package services
