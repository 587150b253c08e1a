package membudget

// ampleMemory is the memory from which on caches have their full sizes.
const ampleMemory = 4 << 30

// Scaled returns the bound of a cache in this process, in any unit: its full size with ample memory, and proportionally
// less with less.
func Scaled(full int64) int64 { return ScaledTo(Available(), full) }

// ScaledTo is Scaled for a process with so much memory.
func ScaledTo(available, full int64) int64 {
	if available >= ampleMemory {
		return full
	}
	return max(1, int64(float64(full)*float64(available)/ampleMemory))
}
