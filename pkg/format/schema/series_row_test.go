package schema

import (
	"slices"
	"strconv"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
)

// FuzzSeriesRowParser compares the parser with ParseRow for a key that follows another, whole and with each of its
// bytes damaged.
func FuzzSeriesRowParser(f *testing.F) {
	period := DefaultPeriod
	period.RowShards = 1
	var rows RowBuffer
	for _, app := range []string{"a", "b"} {
		lbls := labels.FromStrings("app", app)
		period.AppendSeries(&rows, "acme", 20464, SeriesIDOf(lbls), lbls)
	}
	half := len(rows.Rows) / 2
	for _, first := range rows.Rows[:half] {
		for _, second := range rows.Rows[half:] {
			f.Add(first.Key, second.Key)
		}
	}
	f.Fuzz(func(t *testing.T, first, second []byte) {
		parser := period.NewSeriesRowParser()
		compare := func(keys ...[]byte) {
			for _, key := range keys {
				want, wantErr := period.ParseRow(key, key)
				got, err := parser.Parse(key, key)
				require.Equal(t, wantErr, err)
				if err == nil {
					require.Equal(t, want, *got)
				}
			}
		}
		compare(first, second)
		for i := range second {
			compare(first, second[:i], second)
			for _, b := range []byte{0, byte(KindSeries)} {
				compare(first, slices.Concat(second[:i], []byte{b}, second[i+1:]), second)
			}
		}
	})
}

func TestQuotingAgainstPlain(t *testing.T) {
	for b := range 256 {
		value := string([]byte{'a', byte(b), 'z'})
		require.Equal(t, strconv.Quote(value), string(appendQuoted(nil, value, strconv.Quote)))
	}
}
