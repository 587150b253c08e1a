// Package testseed returns the seeds of random tests.
package testseed
