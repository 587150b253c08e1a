package detected

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPathsOfNestedLine(t *testing.T) {
	require.Equal(t, map[string][]string{"a": {"a"}, "b_c": {"b", "c"}}, PathsOf(`{"a":1,"b":{"c":2}}`))
	require.Nil(t, PathsOf(`a=b`))
	keys := 0
	for _, path := range PathsOf(strings.Repeat(`{"a":1,"b":`, 5000) + "1" + strings.Repeat("}", 5000)) {
		keys += len(path)
	}
	require.NotZero(t, keys)
	require.LessOrEqual(t, keys, maxPathKeys)
}
