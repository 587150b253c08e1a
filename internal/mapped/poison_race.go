//go:build race

package mapped

// poisons is set under the race detector. A read after Pins.Release crashes only if the segment happens to be evicted
// as well, which hardly any test reaches. So here each record is a copy that Release overwrites: such a read is then
// reported as a race, or gives a wrong result.
const poisons = true
