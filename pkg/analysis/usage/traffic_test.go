package usage

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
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

// hourly is a store of one service. It returns the bytes of the line at the beginning of each hour.
type hourly func(hour int64) int64

func (hourly) WithTimeout(ctx context.Context, fn func(context.Context) error) error { return fn(ctx) }

func (h hourly) EstimateStreams(_ context.Context, span model.Interval) ([]querier.StreamSize, error) {
	size := querier.StreamSize{Labels: labels.FromStrings("job", "shop")}
	for at := span.Start; at < span.End; at += int64(time.Hour) {
		size.Bytes += h(at / int64(time.Hour))
	}
	if size.Bytes == 0 {
		return nil, nil
	}
	return []querier.StreamSize{size}, nil
}

func TestGrowthNeedsAWholeEarlierRange(t *testing.T) {
	// The range is the fourth day. bytes has the size of each hour's line, from that hour on.
	f := func(name string, bytes map[int64]int64, partial, grew bool) {
		t.Helper()
		r := Reporter{Querier: hourly(func(hour int64) int64 {
			for ; hour >= 0; hour-- {
				if n, ok := bytes[hour]; ok {
					return n
				}
			}
			return 0
		})}
		got, err := r.traffic(t.Context(), model.Interval{Start: int64(72 * time.Hour), End: int64(96 * time.Hour)})
		require.NoError(t, err, name)
		require.Equal(t, []bool{partial, grew}, []bool{got.PartialBefore, got.Services[0].Grew}, name)
	}
	f("steady for 28 hours", map[int64]int64{68: 100}, true, false)
	f("steady for days", map[int64]int64{0: 100}, false, false)
	f("grown in a store of two days", map[int64]int64{48: 100, 72: 500}, false, true)
	f("grown after a quiet night", map[int64]int64{0: 100, 44: 0, 56: 100, 72: 500}, false, true)
}
