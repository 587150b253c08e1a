// Package digest lets two copies of a stream find out where they differ, without reading their entries.
//
// Each copy divides its entries into slices of time, and keeps the sum of the entries' hashes for each slice. Sums do
// not depend on the order of the entries, nor on the batches, blocks and chunks that hold them. So slices that add up
// to the same sum have the same entries.
//
// Copies choose the bounds of their slices alone, and yet mostly agree: a slice is the largest aligned interval of
// 2^k nanoseconds that has at most sliceBytes. An interval becomes one slice only once a later entry has arrived, so
// the newest entries, in which replicas differ most often, have the smallest slices. Entries that arrive out of order
// may lead to other bounds. That makes a difference seem larger, and never hides one.
package digest
