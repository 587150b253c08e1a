package patterns

import (
	"fmt"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
)

func TestAggregatesAreBounded(t *testing.T) {
	a := NewAggregates(1)
	a.limit = 10_000
	for i := range 100 {
		a.Count("x", "{}", labels.EmptyLabels(), Line{Level: fmt.Sprintf("%01000d", i)})
	}
	require.Len(t, a.halfFull, 1)
	require.Len(t, a.Take(0), 9)
	require.EqualValues(t, 91, a.uncounted.Load())
	a.Count("x", "{}", labels.EmptyLabels(), Line{})
	require.Len(t, a.Take(0), 1)
}
