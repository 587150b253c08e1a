// Package logdiff compares the lines of two time ranges: the volume of each service, the patterns of its messages, the
// values of its labels and fields, and the distributions of its numbers. docs/patterns.md describes the result for
// users.
//
// A comparison has five steps:
//
//  1. Read (read.go). Up to 100,000 lines are read completely. Of more lines an evenly distributed sample
//     is read (stratified sampling), plus the warnings, the errors and the lines of small services. All lines come from
//     the Querier, so that limits, delete requests and access rules apply.
//  2. Extract (table.go, fields.go, access.go, quantities.go, patterns.go, failures.go, varied.go, retries.go,
//     traces.go). Each line gets one pattern, and a value for each field. Only the texts of a few examples are kept.
//  3. Test (statistic.go). A feature has changed only if both its rate and its share changed. The test is a G-test that
//     is scaled by the dispersion within the other time range (quasi-likelihood), because lines come in bursts.
//  4. Report (findings.go, values.go, numbers.go, tail.go, volume.go, outage.go). A change that another row explains
//     gets no row of its own. Each row has a query that finds its lines (query.go).
//  5. Rank (score.go, blame.go). Each service gets a score, from the surprise of its rows and from the errors of other
//     services that it explains. Events just before the first rows are listed with them (examples.go), unless they
//     are routine (recurring.go). The order is a hint, and names no cause. A limit cuts harmless rows before errors
//     (limit.go).
//
// A service without trouble may have the same trouble in both ranges, so earlier ranges are tried for it (earlier.go).
package logdiff
