package usage

import (
	"fmt"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/querier"
)

func TestSmallServicesAreListedIfTheyGrew(t *testing.T) {
	stream := func(job string, bytes int64) querier.StreamSize {
		return querier.StreamSize{Labels: labels.FromStrings("job", job), Bytes: bytes}
	}
	now := []querier.StreamSize{stream("tripled", 300), stream("new", 200), stream("steady", 110), stream("tiny", 9)}
	before := []querier.StreamSize{stream("tripled", 100), stream("steady", 100), stream("tiny", 1)}
	for i := range topRows {
		large := stream(fmt.Sprint("large", i), 1000)
		now, before = append(now, large), append(before, large)
	}

	t.Run("with earlier lines", func(t *testing.T) {
		var traffic Traffic
		traffic.addServices(now, before)
		require.Equal(t, []Service{
			{Name: "tripled", Label: "job", Bytes: 300, BytesBefore: 100, Grew: true, Streams: 1},
			{Name: "new", Label: "job", Bytes: 200, Grew: true, Streams: 1},
		}, traffic.Services[topRows:])
	})
	t.Run("in a new store", func(t *testing.T) {
		var traffic Traffic
		traffic.addServices(now, nil)
		require.Len(t, traffic.Services, topRows)
		require.Equal(t, len(now), traffic.ServiceCount)
	})
}
