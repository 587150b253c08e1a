package jsonscan

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A push is unescaped in place, so no write may reach a byte that was not read yet, in the string or behind it.
func TestUnescapeInPlace(t *testing.T) {
	const rest = `","the next string"]`
	parts := []string{`\"`, `\"`, `\\`, `\n`, `\u00e9`, `\ud83d\ude80`, "a", "bcd", "efghijk", "lmnopqrstuvw"}
	random := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		var content strings.Builder
		for range random.IntN(40) {
			content.WriteString(parts[random.IntN(len(parts))])
		}
		var want string
		require.NoError(t, json.Unmarshal([]byte(`"`+content.String()+`"`), &want))
		text := []byte(content.String() + rest)
		got, end := AppendToQuote(text[:0], text, true)
		require.Equal(t, want, string(got))
		require.Equal(t, rest, string(text[end:]))
	}
}
