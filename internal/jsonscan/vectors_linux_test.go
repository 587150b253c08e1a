package jsonscan

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestVectorsStayWithinText puts each beginning of an object next to pages that cannot be read.
func TestVectorsStayWithinText(t *testing.T) {
	size := os.Getpagesize()
	memory, err := syscall.Mmap(-1, 0, 3*size, syscall.PROT_NONE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	require.NoError(t, err)
	defer func() { require.NoError(t, syscall.Munmap(memory)) }()
	page := memory[size : 2*size]
	require.NoError(t, syscall.Mprotect(page, syscall.PROT_READ|syscall.PROT_WRITE))

	name := strings.Repeat("k", vectorBytes-3)
	key := NewKey(name, 0)
	key.Ignore(true)
	key.Precede(&key)
	values := []string{
		"false", "true", "null", strings.Repeat("1", 32), `"` + strings.Repeat(`a\"`, 20) + `"`, `[["]"]]`,
		`{"a":"\\","b":"` + strings.Repeat("}", 70) + `"}`,
	}
	object := `{"` + name + `": ` + strings.Join(values, `, "`+name+`": `) + "}"

	for n := 1; n <= len(object); n++ {
		for _, text := range [][]byte{page[:n], page[size-n:]} {
			copy(text, object)
			require.Equal(t, n == len(object), ValueEnd(text, 0) == n)
			require.LessOrEqual(t, PlainEnd(text, max(0, n-3)), n)
			require.Equal(t, n, PlainEnd(text, n))
			if key.MaySkip() {
				fields, _, end := key.SkipFields(text, 1)
				require.LessOrEqual(t, end, n)
				require.Equal(t, n >= len(object)-1, fields == len(values))
			}
		}
	}
}
