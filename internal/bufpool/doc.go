// Package bufpool is a buffer pool with size classes. It reuses short-lived buffers, which would otherwise keep the
// garbage collector busy.
package bufpool
