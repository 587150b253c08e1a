// Package background runs asynchronous work, one job at a time. Its queue is bounded: when it is full, jobs are rejected
// (backpressure).
package background
