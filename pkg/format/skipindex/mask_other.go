//go:build !amd64

package skipindex

// wideVectors is true if the CPU supports wordMaskWide and dotMaskWide.
const wideVectors = false

func wordMaskWide(*uint64, *byte, int) { panic("BUG: no wide vectors here") }

func dotMaskWide(*uint64, *byte, int) { panic("BUG: no wide vectors here") }
