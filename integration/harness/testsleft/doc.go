// Command testsleft tells scripts/go-test.sh which tests are left to run after make test.
//
//	go list -f '{{.ImportPath}} {{.Dir}}' PACKAGE... | testsleft -earlier DIRECTORY -passed FILE [FLAG...]
//
// It prints a line with the package and the name of each such test. A test is done only if the directory has a result
// in which the test and all its subtests have passed. A result with -short, whose file is named tests.short.*, counts
// only for a test that has no short form. The results of the tests that are done go to the file, for the summary.
// Build tags follow the form in the name of a file, and a result counts only for a run with the same tags.
//
// Whether a test has a short form is read from the names in its source, without types. So a test may be left that
// has none, which only costs time.
package main
