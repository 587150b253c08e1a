package column

import (
	"encoding/hex"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// builderOf returns the column of some values. An empty one is none.
func builderOf(values []string) *Builder {
	b := new(Builder)
	for i, v := range values {
		if v != "" {
			b.Set(i, v)
		}
	}
	return b
}

// durations returns numbers of milliseconds that are mostly distinct.
func durations(count int) []string {
	rng, values := rand.New(rand.NewPCG(1, 2)), make([]string, count)
	for i := range values {
		if i%9 != 4 {
			values[i] = fmt.Sprintf("%d.%03d", rng.IntN(100), rng.IntN(1000))
		}
	}
	return values
}

// requireLikeDictionary requires that a column of decimals decodes as the dictionary of the same values does.
func requireLikeDictionary(t *testing.T, b *Builder, decimals []byte, entries int) {
	t.Helper()
	var want, got Column
	require.True(t, want.Decode(b.Append(nil, entries), entries))
	require.True(t, got.Decode(decimals, entries))
	require.Equal(t, want.Values, got.Values)
	require.Equal(t, want.Index, got.Index)
	require.True(t, got.DecodeValues(decimals))
	require.Equal(t, want.Values, got.Values)
	wantCounts, _ := want.Tally(b.Append(nil, entries), entries, nil)
	counts, ok := got.Tally(decimals, entries, nil)
	require.True(t, ok)
	require.Equal(t, wantCounts, counts)
	require.False(t, got.Decode(decimals, entries+1))

	numbers, ok := got.DecodeNumbers(decimals, entries, nil)
	for i := 0; ok && i < entries; i++ {
		require.Equal(t, want.Index[i] == 0, got.Index[i] == 0)
		if want.Index[i] > 0 {
			parsed, err := strconv.ParseFloat(want.Values[want.Index[i]-1], 64)
			require.NoError(t, err)
			require.Equal(t, math.Float64bits(parsed), math.Float64bits(numbers[got.Index[i]-1]))
		}
	}
}

func TestDecimals(t *testing.T) {
	for value, fits := range map[string]bool{
		"0": true, "-0": true, "0.000": true, "-0.05": true, "1.50": true, "15": true, "1.5": true, "3 MiB": true,
		"1m30.5s": true, "1e-05": true, "5µs": true, "999999999999999999": true, "0.00000000000000001": true,
		"1.2.3": true, "007": false, "00.5": false, ".5": false, "5.": false, "5.s": false, "+5": false, "-": false,
		"NaN": false, "1000000000000000000": false, "5 kilobytes": false,
	} {
		values := append(durations(300), value, "150", value)
		b := builderOf(values)
		decimals := b.Decimals(len(values))
		require.Equal(t, fits, decimals != nil, value)
		if fits {
			requireLikeDictionary(t, b, decimals, len(values))
			require.Less(t, len(decimals), 3*len(values))
		}
	}
	few := slices.Repeat([]string{"200", "204", "301", "404", "500", "502"}, 50)
	require.Nil(t, builderOf(few).Decimals(len(few)), "a dictionary of few values is shorter")
	require.False(t, IsDecimals(builderOf(nil).Append(nil, 300)))
}

func TestDecodeNumbers(t *testing.T) {
	for value, want := range map[string]bool{"-0.25": true, "3ms": false, "900719925474099.3": false} {
		values := append(durations(300), value)
		_, ok := new(Column).DecodeNumbers(builderOf(values).Decimals(len(values)), len(values), nil)
		require.Equal(t, want, ok, value)
	}
}

func TestDecimalsGolden(t *testing.T) {
	values := append(durations(40), "-1.5ms", "7")
	golden, err := os.ReadFile("testdata/decimals.hex")
	require.NoError(t, err)
	require.Equal(t, strings.TrimSpace(string(golden)), hex.EncodeToString(builderOf(values).Decimals(len(values))))
}

// FuzzDecimals checks that values return as they were written, and that damaged columns cause no panic.
func FuzzDecimals(f *testing.F) {
	f.Add("1.50 -0 007 3ms  1e5", builderOf(durations(40)).Decimals(40))
	f.Fuzz(func(t *testing.T, text string, column []byte) {
		values := append(durations(100), strings.Split(text, " ")...)
		b := builderOf(values)
		if decimals := b.Decimals(len(values)); decimals != nil {
			requireLikeDictionary(t, b, decimals, len(values))
		}
		var c Column
		c.DecodeValues(column)
		c.DecodeNumbers(column, 40, nil)
		c.Tally(column, 40, nil)
		if c.Decode(column, 40) {
			require.LessOrEqual(t, slices.Max(c.Index), uint64(len(c.Values)))
		}
	})
}
