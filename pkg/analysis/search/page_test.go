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

func TestEachKindOfCommentMayLead(t *testing.T) {
	for _, comment := range []string{"# all\n", "// count (all)\n", "/* all */ "} {
		require.True(t, IsLogQL(comment+`{a="b"}`), comment)
		require.True(t, IsLogQL(comment+`vector(1) >= 1`), comment)
		got, err := Translate(comment + "{a=\"b\"}\n| where c")
		require.NoError(t, err)
		require.Equal(t, `{a="b"} | __search__=~"? c"`, got.LogQL)
	}
}

func TestUnitAfterABlankIsNoTerm(t *testing.T) {
	for _, filter := range []string{"took > 1 s", "took < 500 ms", "size > 1.5 MiB", "took > 2 hours", "n > 1 k"} {
		require.True(t, IsLogQL(`{a="b"} | json | `+filter), filter)
		_, err := Parse(`{a="b"} | json | ` + filter + " | stats count()")
		require.Error(t, err, filter)
	}
	for _, filter := range []string{"took > 1 slow", "took > 1s m", `took > 1 "ms"`, "took > 1 s:2"} {
		_, err := Parse(`{a="b"} | json | ` + filter + " | stats count()")
		require.NoError(t, err, filter)
	}
}
