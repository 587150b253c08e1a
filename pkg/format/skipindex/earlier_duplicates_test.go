package skipindex

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

func TestTiesOfEarlierVersions(t *testing.T) {
	for name, test := range map[string]struct {
		seconds []int64
		levels  []string
		unique  bool
	}{
		"no ties":                {[]int64{1, 2, 3}, []string{"info", "", "error"}, true},
		"ties of one level":      {[]int64{1, 1, 2}, []string{"info", "info", "error"}, true},
		"ties of two levels":     {[]int64{1, 2, 2}, []string{"info", "unknown", "error"}, false},
		"a tie without a level":  {[]int64{1, 1, 2}, []string{"info", "", "info"}, false},
		"no entry has any level": {[]int64{1, 1, 1}, []string{"", "", ""}, true},
	} {
		in := Input{Buf: []byte("a"), Start: make([]uint32, 3), End: []uint32{1, 1, 1}}
		for _, second := range test.seconds {
			in.Ts = append(in.Ts, second*1e9)
		}
		in.Metadata = func(i int, dst []model.Pair) []model.Pair {
			if level := test.levels[i]; level != "" {
				dst = append(dst, model.Pair{Name: "detected_level", Value: level})
			}
			return append(dst, model.Pair{Name: "pod", Value: "p"})
		}
		b := Build(in, Options{MaxBytes: 1 << 10})
		require.Equal(t, test.unique, b.tiesHaveOneLevel(), name)
	}
}

func TestEarlierVersionsAreUniqueOnlyByTheirColumns(t *testing.T) {
	data := readHex(t, "testdata/golden-version5.hex")
	ref := testObject().Ref
	whole, layout, err := Open(data, ref)
	require.NoError(t, err)
	head, err := OpenParts(&Bytes{Head: data[:layout.Directory]}, 0, ref)
	require.NoError(t, err)

	confirmed := 0
	for i := range whole.Blocks {
		if b := &whole.Blocks[i]; b.MetaBytes > 0 {
			require.False(t, head.Blocks[i].Unique)
			require.Equal(t, b.tiesHaveOneLevel(), b.Unique)
			confirmed++
		}
	}
	require.Positive(t, confirmed)
}
