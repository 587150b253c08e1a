package shortcut

import "sync/atomic"

// Counter counts one shortcut. It is safe for concurrent use.
type Counter struct{ taken atomic.Int64 }

// counters is written only while packages are initialized.
var counters = map[string]*Counter{}

// New declares a shortcut. It must be called while its package is initialized.
func New(name string) *Counter {
	if name == "" || counters[name] != nil {
		panic("BUG: a shortcut needs a name of its own: " + name)
	}
	counters[name] = &Counter{}
	return counters[name]
}

// Taken counts n uses. All processors share the counter, so it is for blocks and chunks, and not for lines.
func (c *Counter) Taken(n int) {
	if n > 0 {
		c.taken.Add(int64(n))
	}
}

// Counts returns how often each declared shortcut was taken, by its name.
func Counts() map[string]int {
	counts := make(map[string]int, len(counters))
	for name, c := range counters {
		counts[name] = int(c.taken.Load())
	}
	return counts
}
