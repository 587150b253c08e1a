// Command testsummary prints the last lines of make test and make test-all. It reads the output of go test -json,
// names the failed tests, and lists the skipped tests by their reasons. For make test it also lists the slowest tests.
//
// A test counts as run if any part has its result: make race skips tests that make unit runs. A test that belongs to
// another target says "make TARGET runs it" when it skips itself. Every other skip means that this machine lacks a
// permission or a program. If CI is set, such a skip is a failure. With -quick, only a reason that begins with "needs"
// means that, and the other skipped tests are left to make test-all.
package main
