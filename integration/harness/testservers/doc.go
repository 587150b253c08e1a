// Package testservers starts the real servers that tests run against. Each listens on a free port of the loopback
// interface and is stopped with its test. Only tests import it. If the program of a server is missing, it is installed,
// or the test fails: no test is skipped because of it.
package testservers
