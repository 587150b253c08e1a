package search

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestSearchOrLogQL reads the examples that the tests of the web page read, too.
func TestSearchOrLogQL(t *testing.T) {
	data, err := os.ReadFile("testdata/languages.json")
	require.NoError(t, err)
	var examples map[string][]string
	require.NoError(t, json.Unmarshal(data, &examples))

	require.Len(t, examples, 2)
	for language, texts := range examples {
		for _, text := range texts {
			require.Equal(t, language == "logql", IsLogQL(text), text)
		}
	}
}
