// Package schema holds the names in a bucket with Loki's layout: schema periods v9 to v13, the tables of the index, the
// rows that one chunk has in them, and the keys of chunk objects. FORMAT.md describes the bytes.
//
// Terms:
//
//   - PeriodConfig, Periods: which schema, index store and object store are used from which day on. A time before the
//     first period belongs to the first period, so every chunk has one.
//   - DayRange: one day of one period that a chunk touches. The chunk has rows in the table of each of these days.
//   - SeriesID: the SHA-256 of a stream's labels. All rows of a stream have it.
//   - Row: a key and a value of a table. A RowBuffer holds the rows of many chunks in a few large allocations.
//   - Layout: one of the two forms of a chunk's object key. The period of the chunk's first timestamp determines the
//     form. The table in which the row was found does not matter.
//
// The package is pure: no I/O, no clock, no goroutine. The rows and keys that it parses may be written by other
// programs. So parsing returns errors and never panics. Times are milliseconds since 1970, as in the keys, unless a
// name says otherwise.
package schema
