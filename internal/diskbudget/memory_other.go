//go:build !linux

package diskbudget

// InMemory returns false: file systems in memory are recognized only on Linux.
func InMemory(string) bool { return false }
