// Package ui holds the web page that the binary serves under /ui. Vite builds its files from the directory ui/ of the
// repository, and they are embedded in the binary. The built files are committed, so go install needs no Node. The
// build also writes a hash of the source (source.sha256). A test compares this hash with the source, so a page that is
// out of date is noticed.
package ui
