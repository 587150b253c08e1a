package jsonscan

import "golang.org/x/sys/cpu"

// Vectors is set if the package uses vector instructions. Tests clear it to compare them with the portable code.
var Vectors = cpu.X86.HasAVX2 && cpu.X86.HasBMI1 && cpu.X86.HasBMI2

// skipFields implements Key.SkipFields.
func skipFields(b []byte, i int, previous *Key) (fields int, last *Key, end int)

// bracketsEnd is ValueEnd for an object or an array. b has at least vectorBytes bytes.
//
//go:noescape
func bracketsEnd(b []byte, i int) int

// plainEnd implements PlainEnd. b has at least vectorBytes bytes.
//
//go:noescape
func plainEnd(b []byte, i int) int
