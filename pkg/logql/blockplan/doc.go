// Package blockplan decides how each block of a query is answered, and why. Log queries, metric queries, volumes and
// catalogues state their Needs and execute the Steps that they get. None of them asks a chunk what it can do.
//
// A Planner decides in up to four stages, each of which costs more than the one before:
//
//  1. Whole chunks, from memory: Excludes rules a chunk out, and Count, SummarizeChunk and Estimate answer it by
//     numbers.
//  2. Blocks, from the skip index: Cached or Plan load the fewest parts that may suffice, and return a step for each
//     block that matters.
//  3. Fetch reads the blocks that the steps need, with one call for each chunk. A chunk without a skip index gets its
//     steps only now.
//  4. Untangle decides about blocks that overlap in time and may hold the same entries. They may belong to several
//     chunks, so this is known only when all of these are planned.
//
// Planning is lazy: a query for the newest lines plans few of its chunks, and a chunk that the first stage answers
// allocates nothing.
//
// This package alone reads the mask of a chunk (logql.Mask). A block that the mask may touch is never answered by
// statistics, bounds, columns or a catalogue. All other blocks are planned as if there were no mask.
//
// The vocabulary of a chunk rules out blocks exactly, and yields the columns of line filters and searches that look for
// words.
//
// A column may prove useless when it is decoded. The executor then calls Step.FallBack, so that the reasons of the
// executed steps say what happened.
//
// Window bounds the fetches that a query has in flight.
package blockplan
