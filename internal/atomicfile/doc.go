// Package atomicfile replaces small files as a whole. After a crash or a loss of power, a file has either the old
// content or the new one. It also quarantines files that cannot be read: a helper file must never stop the process.
package atomicfile
