// Package testservers starts the real servers that tests run against. Each listens on a free port of the loopback
// interface and is stopped with its test. Only tests import it. A missing server that is written in Go is built.
// If another server is missing, package needs skips the test.
package testservers
