package skipindex

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/model"
)

// TestNameTwiceInAnEntry checks that a repeated name, which other writers of chunks may leave, does not shift the
// values of later entries.
func TestNameTwiceInAnEntry(t *testing.T) {
	values := [][]string{{"a", "b", ""}, {"c"}, nil}
	b := Build(Input{
		Ts: []int64{1, 2, 3}, Start: make([]uint32, 3), End: make([]uint32, 3),
		Metadata: func(i int, dst []model.Pair) []model.Pair {
			for _, value := range values[i] {
				dst = append(dst, model.Pair{Name: "n", Value: value})
			}
			return dst
		},
	}, Options{MaxBytes: 1 << 10})
	columns, complete := b.Columns(nil, nil)
	require.True(t, complete)
	require.Equal(t, []column.Column{{Name: "n", Values: []string{"a", "b", "c"}, Index: []uint64{2, 3, 0}}}, columns)
}
