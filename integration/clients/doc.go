// Package clients runs a cluster of three behind its gateway with Loki's own programs: Promtail ships numbered lines,
// while the cluster moves from Loki to logstore, suffers faults, and moves back. logcli and loki-canary read.
//
// make clients-test runs it, with the paths of these programs. It is no part of make test-all.
package clients
