// Package shortcut lists the optimizations of queries, and counts how often each is taken in this process.
//
// A random test shows that an optimization changes no answer only if it reaches that optimization. So a package
// declares its shortcuts as variables, and counts them where they answer:
//
//	var byBounds = shortcut.New("chunk: answered by bounds")
//
//	byBounds.Taken(1)
//
// The model test (integration/model) reads Counts, and fails if a shortcut was never taken. It needs no list of its
// own, so it fails for a new shortcut until its histories reach that shortcut.
//
// The counts are no metrics: they have no stable names, and all stores of a process share them.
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
