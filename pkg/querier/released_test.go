package querier

import (
	"os"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
)

// Two members of release 0.17.0 have exchanged these messages. They must keep their meaning while their versions stay.
func TestReleasedSubquery(t *testing.T) {
	const dir = "../../integration/upgrade/testdata/def376f6/"
	message, err := os.ReadFile(dir + "subquery.bin")
	require.NoError(t, err)
	q, err := decodeSubquery(message)
	require.NoError(t, err)
	request, ok := q.query.(engine.MetricRequest)
	require.True(t, ok)
	require.Equal(t, `sum by (pod)(count_over_time({app="shop"} |= "paid"[1h]))`, request.Text)
	require.Equal(t, 10*time.Minute, request.Step)
	require.EqualValues(t, 8, request.ShardCount)
	require.Equal(t, message, appendSubquery(nil, q))

	message, err = os.ReadFile(dir + "subquery-answer.bin")
	require.NoError(t, err)
	a, err := decodeAnswer(message)
	require.NoError(t, err)
	points := []engine.Point{{T: 1798417800_000, V: 200}, {T: 1798418400_000, V: 200}, {T: 1798419000_000, V: 200}}
	require.Equal(t, engine.Matrix{
		{Labels: labels.FromStrings("pod", "p1"), Points: points},
		{Labels: labels.FromStrings("pod", "p4"), Points: points},
	}, a.result.Value)
	require.Equal(t, message, appendAnswer(nil, a))
}
