//go:build !linux

package imagehealth

// Publish does nothing, because the image runs only on Linux.
func Publish(string) {}

// Find finds no store, because the image runs only on Linux.
func Find() (url string, found bool) { return "", false }
