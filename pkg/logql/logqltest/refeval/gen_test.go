package refeval

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/syntax"
)

// TestRandomQueriesParse checks that random queries are valid.
func TestRandomQueriesParse(t *testing.T) {
	r := NewRandom(1)
	for range 2000 {
		for _, q := range []string{r.LogQuery(), r.MetricQuery(r.IntN(4)), r.Ranked()} {
			_, err := syntax.Parse(q)
			require.NoError(t, err, q)
		}
	}
}
