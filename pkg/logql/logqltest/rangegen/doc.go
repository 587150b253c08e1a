// Package rangegen writes calls of range aggregations for tests. It takes their names from package syntax, so that the
// random queries include a new function by themselves.
package rangegen
