// Package engine plans and evaluates LogQL log and metric queries over a logql.Queryable: aggregation pushdown
// and deduplication of replicas. Package blockplan decides how each block is answered; the engine executes its steps.
//
// Terms:
//
//   - query: one call of Run. Its Request asks for lines, samples, a catalogue of fields or a check of columns.
//   - chunk and block: a stream of the Queryable has chunks. An open chunk has blocks. A block is loaded as a whole into a
//     chunk.Batch.
//   - steps: the evaluation times of a metric query.
//   - buckets: the spans of time between all ends of the windows of a range aggregation. So every window is a run of
//     whole buckets.
//   - accumulator: the aggregation state of one series in each bucket. With one bucket, most series are a bare cell.
//
// A log query reads the most promising data first. Chunks and blocks wait in a priority queue, ordered by the best time
// that they can hold. The query ends when the result is full and nothing in the queue can be better than its worst
// entry. So blocks need no merge. Entries are deduplicated where they are collected. Entries of one stream and
// timestamp keep the order of their arrival (log_ties.go).
//
// A metric query needs no order. Each worker adds entries to the buckets of its own series. At the end the series of
// all workers are merged, and windows are merged from buckets. Blocks of one stream that overlap in time are the
// exception: they are merged by time, to deduplicate their entries.
//
// What can be computed close to the data, in the scan or in shards on other members, is decided in pushdown.go.
//
// An expression is evaluated column by column. A matrix has a value for each series and step, and whether it is
// present. An instant query is a matrix with one step. But the groups of its scans get labels only where an operator
// needs them (group_operators.go).
//
// Windows, operators and sorts report their work to query.cpu, so that they take turns and end with the query.
//
// Quantiles keep all samples while the memory limit of the query allows it. Beyond that they use sketches
// (quantile.go). Counts of distinct values are exact in the same way, and beyond that use HyperLogLog (distinct.go).
//
// The order in which values are added differs from run to run. So sums, averages and deviations have twice the digits
// of a float64 until they are complete (sum.go). If values are equal, topk decides by labels which one it keeps.
//
// Workers do not wait for the bucket: feed.go and log_wave.go fetch the blocks ahead of them. The goroutines of a query
// share only channels, the windows of their fetches and the memory account.
package engine
