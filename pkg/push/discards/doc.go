// Package discards counts the lines that one member has refused or dropped during the last day, and explains each
// reason. Metrics have similar counts, but without a Prometheus they cannot say whether a loss is recent.
//
// The counts are in memory only, and start again with the process.
package discards
