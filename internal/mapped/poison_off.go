//go:build !race && !invariants

package mapped

// poisons is set only under the race detector, and by the build tag invariants.
const poisons = false
