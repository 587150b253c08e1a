package detected

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPathsOfNestedLine(t *testing.T) {
	require.Equal(t, map[string][]string{"a": {"a"}, "b_c": {"b", "c"}}, pathsOf(`{"a":1,"b":{"c":2}}`))
	require.Nil(t, pathsOf(`a=b`))
	keys := 0
	for _, path := range pathsOf(strings.Repeat(`{"a":1,"b":`, 5000) + "1" + strings.Repeat("}", 5000)) {
		keys += len(path)
	}
	require.NotZero(t, keys)
	require.LessOrEqual(t, keys, maxPathKeys)
}
