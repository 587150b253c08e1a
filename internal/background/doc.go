// Package background runs asynchronous work. A Queue runs one job at a time, and rejects jobs when it is full
// (backpressure). Tasks run side by side until their owner ends them.
package background
