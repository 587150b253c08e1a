//go:build !race

package mapped

// poisons is set only under the race detector.
const poisons = false
