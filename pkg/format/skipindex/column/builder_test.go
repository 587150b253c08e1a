package column

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBuilder(t *testing.T) {
	var b Builder
	for _, distinct := range []int{1, linearValues + 1, 129, 5000} {
		b.Reset()
		for i := range 3 * distinct {
			require.Equal(t, i < distinct, b.Set(2*i, fmt.Sprint(i%distinct)))
		}
		var c Column
		require.True(t, c.Decode(b.Append(nil, 6*distinct), 6*distinct))
		require.Len(t, c.Values, distinct)
		for i := range 3 * distinct {
			require.Equal(t, fmt.Sprint(i%distinct), c.Values[c.Index[2*i]-1])
			require.Zero(t, c.Index[2*i+1])
		}
	}
}

func TestConstantColumn(t *testing.T) {
	const entries = 2*packedGroup + 1
	var b Builder
	b.Set(0, "x")
	b.Repeat(1, entries, 1)
	require.Equal(t, b.Append(nil, entries), AppendConstant(nil, "x", entries))
	value, ok := ConstantValue(b.Append(nil, entries))
	require.True(t, ok)
	require.Equal(t, "x", value)
}
