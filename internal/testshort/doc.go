// Package testshort gives a long test a short form, for make test and for the race detector.
//
// make unit runs each test whole. make race runs it again with -short, about ten times slower for each step. The race
// detector needs each concurrent path once, and learns nothing from further inputs that take the same path. So a test
// of size, which measures memory or counts reads over much data, needs no short form if smaller tests take its paths.
package testshort
