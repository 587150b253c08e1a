package querier

import (
	"encoding/hex"
	"math"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
)

// HasGroups reports whether the answer to a subquery has flat groups.
func HasGroups(message []byte) bool {
	a, err := decodeAnswer(message)
	if err != nil {
		return false
	}
	_, ok := a.result.Value.(*engine.Groups)
	return ok
}

func twoGroups() *engine.Groups {
	return engine.GroupsOf(nil, engine.Vector{
		{Labels: labels.FromStrings("a", "x", "b", "yz"), Points: []engine.Point{{V: 2}}},
		{Labels: labels.FromStrings("b", "x"), Points: []engine.Point{{V: 1}}, Rests: []float64{0x1p-60}},
	}, []string{"a", "b"})
}

// The parts of the encoding of twoGroups.
const (
	sampleNames  = "02" + "0161" + "0162"
	sampleFirst  = "0178" + "02797a" + "0000000000000040"
	sampleSecond = "00" + "0178" + "000000000000f03f"
	sampleRests  = "02" + "0000000000000000" + "000000000000303c"
)

func decodeGroups(b []byte) (*engine.Groups, error) {
	d := decoderOf(b)
	g := d.groups()
	return g, d.End(errAnswer)
}

func TestGroupsMessage(t *testing.T) {
	want := twoGroups()
	golden := sampleNames + "02" + sampleFirst + sampleSecond + sampleRests
	require.Equal(t, golden, hex.EncodeToString(appendGroups(nil, want)))

	b := appendAnswer(nil, &answer{result: engine.Result{Value: want}})
	got, err := decodeAnswer(b)
	require.NoError(t, err)
	require.Equal(t, want.Vector(nil, 0), got.result.Value.(*engine.Groups).Vector(nil, 0))
	for n := range b {
		_, err := decodeAnswer(b[:n])
		require.ErrorIs(t, err, errAnswer)
	}
}

func TestInvalidGroups(t *testing.T) {
	for name, text := range map[string]string{
		"names out of order":     "02" + "0162" + "0161" + "00" + "00",
		"a repeated name":        "02" + "0161" + "0161" + "00" + "00",
		"an empty name":          "01" + "00" + "00" + "00",
		"a repeated group":       sampleNames + "02" + sampleFirst + sampleFirst + "00",
		"another spelling of it": sampleNames + "02" + sampleSecond + "8000" + sampleSecond[2:] + "00",
		"two groups of no name":  "00" + "02" + "0000000000000040" + "0000000000000040" + "00",
		"too many groups":        sampleNames + "ffffffff0f" + sampleFirst + "00",
		"too many remainders":    sampleNames + "01" + sampleFirst + sampleRests,
	} {
		b, err := hex.DecodeString(text)
		require.NoError(t, err)
		_, err = decodeGroups(b)
		require.ErrorIs(t, err, errAnswer, name)
	}
}

// FuzzGroups requires that accepted groups can be joined, labelled and sent on.
func FuzzGroups(f *testing.F) {
	f.Add(appendGroups(nil, twoGroups()))
	f.Add(appendGroups(nil, engine.GroupsOf(nil, engine.Vector{{Points: []engine.Point{{V: math.NaN()}}}}, nil)))
	f.Fuzz(func(t *testing.T, b []byte) {
		g, err := decodeGroups(b)
		if err != nil {
			return
		}
		encoded := appendGroups(nil, g)
		again, err := decodeGroups(encoded)
		require.NoError(t, err)
		require.Equal(t, encoded, appendGroups(nil, again))

		joined := (&engine.Subexpr{Combine: engine.CombineSum, Per: 1}).JoinGroups(nil, []*engine.Groups{again, g})
		distinct := map[labels.Labels]bool{}
		for _, s := range joined.Vector(nil, 0) {
			distinct[s.Labels] = true
		}
		require.Len(t, distinct, len(g.Values))
	})
}
