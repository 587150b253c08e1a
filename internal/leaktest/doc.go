// Package leaktest checks that the goroutines of a package's tests end with them.
package leaktest
