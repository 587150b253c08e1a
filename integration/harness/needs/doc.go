// Package needs decides whether a test can run on this machine. Each function skips the test, with a reason that begins
// with "needs", if the machine lacks something. The summary lists these skips, and under .ci/run each is a failure.
// make test leaves all tests that ask for a program, for root or for a permission to make test-all.
//
// A test may assume Go, make, git, Bash 3.2, tar and the POSIX tools. It asks this package for everything else.
package needs
