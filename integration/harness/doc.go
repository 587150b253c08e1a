// Package harness starts logstore processes and clusters for the integration tests, puts load on them, and checks their
// answers. It holds the helpers that tests of more than one directory need. Only tests import it.
//
// The tests of each directory run in a process of their own, beside those of other directories. So a test takes its
// ports from testservers.FreePort, which reserves them on the whole machine, or runs in its own network namespace. A
// test that does not call t.Parallel wants the machine for itself, and scripts/integration.sh runs it alone.
package harness
