package ingester

import "sync/atomic"

// State is a state in the lifecycle of an ingester.
type State int32

// The states, in order.
const (
	// Starting: the log is being replayed. Pushes and queries are rejected.
	Starting State = iota
	// Running: pushes and queries are served.
	Running
	// Stopping: pushes are rejected, queries are served, memory is being flushed.
	Stopping
	// Stopped: Run has returned.
	Stopped
)

func (s State) String() string {
	return [...]string{"starting", "running", "stopping", "stopped"}[s]
}

// lifecycle has the State of an ingester. Only Ingester changes it; its parts read it.
type lifecycle struct{ current atomic.Int32 }

func (l *lifecycle) state() State { return State(l.current.Load()) }

func (l *lifecycle) enter(s State) { l.current.Store(int32(s)) }

// stopRunning enters Stopping if the state is Running, and reports whether it was.
func (l *lifecycle) stopRunning() bool {
	return l.current.CompareAndSwap(int32(Running), int32(Stopping))
}
