package skipindex

import "golang.org/x/sys/cpu"

// wideVectors is true if the CPU supports wordMaskWide and dotMaskWide.
var wideVectors = cpu.X86.HasAVX2

//go:noescape
func wordMaskWide(dst *uint64, src *byte, words int)

//go:noescape
func dotMaskWide(dst *uint64, src *byte, words int)
