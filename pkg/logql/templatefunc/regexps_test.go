package templatefunc

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

func TestRegexpsOfTemplatesHaveTheLimitOfAQuery(t *testing.T) {
	testshort.Skip(t)
	// The line is the expression. Each runner gets one line.
	template, err := Parse("test", `{{ count __line__ "x" }}`)
	require.NoError(t, err)
	var cache RegexpCache
	run := func(expr string) error {
		_, err := NewRunner(template, &cache).Append(nil, nil, Entry{Line: []byte(expr)}, &Budget{})
		return err
	}
	require.ErrorContains(t, run(strings.Repeat("[a-z]{999}", 600)), "too large")
	require.NoError(t, run("a"))
	large := strings.Repeat("[a-z]{999}", 270)
	require.NoError(t, run(large))
	require.Len(t, cache.compiled, 3, "the runners share the cache")
	require.NoError(t, run(large+"b"))
	require.Len(t, cache.compiled, 1, "the cache has no room for both large expressions")
}
