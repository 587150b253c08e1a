// Package testshort gives a long test a short form for the race detector.
//
// make unit runs each test whole. make race runs it again with -short, about six times slower for each step. The race
// detector needs each concurrent path once, and learns nothing from further inputs that take the same path.
package testshort
