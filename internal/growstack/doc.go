// Package growstack gives a new goroutine its stack in one step.
//
// The runtime doubles a stack whenever it is full, and adjusts each frame on it. For a goroutine that makes one deep
// call, such as the read of a small file, that costs about as much as the call. An empty stack has no frames to adjust.
package growstack
