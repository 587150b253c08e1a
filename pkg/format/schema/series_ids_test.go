package schema

import (
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

// night has a character that Unicode 15 lacks.
var night = labels.FromStrings("room", "night \U0001fae9")

func TestSeriesIDsDependOnNoVersionOfGo(t *testing.T) {
	ids := SeriesIDsOf(night)
	require.Len(t, ids, 2)
	require.Equal(t, "uaRNkCb29YX+lBtysor9oDFmaZVlaD26NHOmqnLQpOE", SeriesIDOf(night).String())
	require.Equal(t, SeriesIDOf(night), ids[0])
	require.Equal(t, "0GuwYYLVMLMCq3S4pcuAE1J1fY/DmFwFsdUyGFDUYBk", ids[1].String())
	require.Len(t, SeriesIDsOf(labels.FromStrings("room", "Zürich 🚀")), 1)
}

func TestNewCharacterIsFoundAtAnyPlace(t *testing.T) {
	for n := range 600 {
		text := strings.Repeat("x", n)
		require.True(t, hasOneID(labels.FromStrings("a", text)))
		require.False(t, hasOneID(labels.FromStrings("a", text+"\u0378")), n)
		require.False(t, hasOneID(labels.FromStrings("a", "\u0378"+text)), n)
	}
}

func TestJoinIDs(t *testing.T) {
	chunks := func(times ...int64) (list []ChunkName) {
		for _, at := range times {
			list = append(list, ChunkName{ChunkRef: model.ChunkRef{From: at, Through: at}})
		}
		return list
	}
	day, ids := labels.FromStrings("room", "day"), SeriesIDsOf(night)
	list := []Series{{ids[0], night, chunks(1, 3)}, {ids[1], night, chunks(2, 3)}, {SeriesIDOf(day), day, chunks(4)}}
	want := []Series{{ids[0], night, chunks(1, 2, 3)}, {SeriesIDOf(day), day, chunks(4)}}
	SortSeries(list)
	SortSeries(want)
	require.Equal(t, want, JoinIDs(list))
}
