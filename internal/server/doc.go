// Package server has what any server process needs, whatever it serves:
//
//   - Group: services run concurrently and stop in order. States has the state of each one.
//   - Server: the HTTP server on its port.
//   - NewLogger: log lines as logfmt or JSON.
//   - TuneMemory and RequestMemory: GOGC, heap ballast and memory limit, and the memory budget of requests.
//   - ShutdownMarker: a file that marks the next stop as the last one.
package server
