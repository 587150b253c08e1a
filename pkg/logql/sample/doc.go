// Package sample decides which lines stand for all lines of a log query. Patterns, "What changed?" and detected fields
// read their lines through it.
//
// A group is the lines of one service at one level. A sample is drawn in three steps:
//
//  1. Metric queries count the lines of each group. If all lines fit into the sample, all are read.
//  2. Each group gets a rate (rates.go). Errors and warnings have a budget of their own, and small groups are read
//     completely.
//  3. The time is split into parts whose samples fit into memory, and the engine draws the lines of each part by their
//     hashes (read.go). So the chance of a line depends neither on its stream nor on the lines around it. The weights
//     of a group's lines add up to the group's count in the part.
//
// The error: of N lines, a sample of size S has at least one in w = ceil(4N/S) lines of each group. The estimate of any
// n lines has a standard error of at most sqrt(n*w).
//
// The journal's label level=info hides errors from detected_level. Queries of their own count and draw them.
//
// Drawing single lines decompresses all blocks. From twice scanBytesPerLine*S bytes on, large groups are therefore
// drawn from a random part of their blocks. The error of a burst then depends on the number of its blocks.
//
// If one of these queries exceeds a limit on bytes or chunks, the rest of its range gets a limited sample, with a
// warning: as many blocks as the limit allows (limited.go, blocks.go). It needs no counts, and has no bound of error.
package sample
