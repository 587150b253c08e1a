// Package logdiff compares the lines of two time ranges: values of labels and fields, patterns
// of messages and distributions of numbers that are new, grew, shrank or vanished.
//
// It reads up to 100,000 lines completely. Of more it reads an evenly distributed sample (stratified sampling), plus all
// warnings and errors if they are fewer than 50,000. Changes that are no larger than the variation within the other time
// range are left out, so the user needs no threshold. So are rare warnings and errors that also occurred in the hours before.
// Each row has the share of the service's lines in both times, their number over time, and a query that finds the lines.
package logdiff
