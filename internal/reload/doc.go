// Package reload keeps a process up to date with a file that may change while the process runs.
package reload
