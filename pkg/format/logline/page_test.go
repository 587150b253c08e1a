package logline

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestLevelsOfThePage compares the page's table of levels with this package's. UPDATE=1 writes it.
func TestLevelsOfThePage(t *testing.T) {
	const file = "../../../ui/src/levelnames.json"
	names := map[string]string{}
	for _, s := range levelSpellings {
		class := s.level.Class().String()
		names[class] = strings.TrimSpace(names[class] + " " + s.names)
	}
	// The page takes these names out of the header of any line, so it gets no translation that is an ordinary word.
	for _, s := range levelTranslations {
		if s.kind == usualName {
			names[s.level.Class().String()] += " " + strings.ToLower(s.names)
		}
	}
	want, err := json.MarshalIndent(names, "", "  ")
	require.NoError(t, err)

	if os.Getenv("UPDATE") != "" {
		require.NoError(t, os.WriteFile(file, append(want, '\n'), 0o600))
	}
	got, err := os.ReadFile(file)
	require.NoError(t, err)
	require.JSONEq(t, string(want), string(got), "run this test with UPDATE=1, and then make ui")
}

// TestFieldsOfThePage reads the examples that the tests of the web page read, too. A field that the page offers for a
// click must be one that a search finds.
func TestFieldsOfThePage(t *testing.T) {
	data, err := os.ReadFile("testdata/fields.json")
	require.NoError(t, err)
	var examples map[string]map[string]string
	require.NoError(t, json.Unmarshal(data, &examples))

	require.NotEmpty(t, examples)
	for line, want := range examples {
		got := map[string]string{}
		new(Reader).Fields([]byte(line), func(f *Field) bool {
			got[string(f.Name)] = strings.Join(valuesOf(line, string(f.Name)), ", ")
			return true
		})
		require.Equal(t, want, got, line)
	}
}
