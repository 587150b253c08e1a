// Package loki tests that a running store gives the answers that were recorded from Loki, also from the buckets that
// Loki wrote, through caches, and after compaction.
package loki
