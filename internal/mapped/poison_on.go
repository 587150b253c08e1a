//go:build race || invariants

package mapped

// poisons is set under the race detector, and by the build tag invariants. A read after Pins.Release crashes only if
// the segment happens to be evicted as well, which hardly any test reaches. So here each record is a copy that Release
// overwrites: such a read then gives a wrong result, or is reported as a race.
const poisons = true
