package querier

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/syntax"
)

// TestOnlyNewFormsHaveKeysOfTheirOwn checks which queries share their parts and results with release 0.11.0.
func TestOnlyNewFormsHaveKeysOfTheirOwn(t *testing.T) {
	require.Equal(t, meaning, meaningOf(nil))
	for query, shared := range map[string]bool{
		`{a="b"} | __timestamp__ > 1`:                                     true,
		`max_over_time({a="b"} | unwrap n [1m])`:                          true,
		`max_over_time({a="b"} | unwrap duration(__timestamp__) [1m])`:    true,
		`max_over_time({a="b"} | unwrap __timestamp__ [1m])`:              false,
		`vector(1) + sum(abs(rate({a="b"} | unwrap __timestamp__ [1m])))`: false,
		`{a="b"} | __search__=~"? path:/"`:                                true,
		`{a="b"} | __search__=~"? route:/"`:                               false,
		`{a="b"} | label_format n="{{number \"n\"}}"`:                     false,
	} {
		expr, err := syntax.Parse(query)
		require.NoError(t, err)
		require.Equal(t, shared, meaningOf(expr) == meaning, query)
	}
}
