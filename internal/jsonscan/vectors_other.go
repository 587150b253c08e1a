//go:build !amd64

package jsonscan

// Vectors is set if the package uses vector instructions. Tests clear it to compare them with the portable code.
var Vectors = false

func skipFields([]byte, int, *Key) (fields int, last *Key, end int) {
	panic("BUG: no vector instructions")
}

func bracketsEnd([]byte, int) int { panic("BUG: no vector instructions") }

func plainEnd([]byte, int) int { panic("BUG: no vector instructions") }
