package logcli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"logstore/pkg/limits"
	"logstore/pkg/querier"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// The functions of this file ask the index about a time range that may be longer than max_query_length.

// seriesInParts returns the streams of the selectors, by the text of their labels.
func seriesInParts(
	ctx context.Context, cl *client.Client, selectors []string, whole client.TimeRange,
) (map[string]map[string]string, error) {
	byText := map[string]map[string]string{}
	err := inParts(whole, time.Millisecond, client.Forward, func(part client.TimeRange) error {
		found, err := cl.Series(ctx, selectors, part)
		for _, s := range found {
			byText[client.FormatLabels(s)] = s
		}
		return err
	})
	return byText, err
}

// statsInParts returns the size of a selector's streams. A chunk that crosses the border of two parts counts twice, as
// a query in these parts reads it twice.
func statsInParts(
	ctx context.Context, cl *client.Client, selector string, whole client.TimeRange,
) (client.IndexStats, error) {
	var sum client.IndexStats
	partsWithStreams := 0
	err := inParts(whole, time.Millisecond, client.Forward, func(part client.TimeRange) error {
		s, err := cl.Stats(ctx, selector, part)
		if err != nil || s.Streams == 0 {
			return err
		}
		partsWithStreams++
		sum.Streams += s.Streams
		sum.Chunks += s.Chunks
		sum.Entries += s.Entries
		sum.Bytes += s.Bytes
		return nil
	})
	if err != nil || partsWithStreams <= 1 {
		return sum, err
	}

	// A stream may be in several parts, which only its labels show.
	streams, err := seriesInParts(ctx, cl, []string{selector}, whole)
	if err != nil {
		return sum, fmt.Errorf("cannot count the streams of a time range that is fetched in parts: %w", err)
	}
	sum.Streams = int64(len(streams))
	return sum, nil
}

// volumeInParts returns the volumes of a request, the largest first.
func volumeInParts(
	ctx context.Context, io *cli.IO, cl *client.Client, whole client.VolumeRequest,
) (*client.Result, error) {
	result, err := cl.Volume(ctx, whole)
	if !client.TooLong(err) {
		return result, err
	}

	sums := volumeSums{request: whole, series: map[string]*volumeSum{}}
	r := whole
	// A series may be among the largest of the whole range without being among the largest of each part.
	r.Limit = max(whole.Limit, limits.DefaultLimits().VolumeMaxSeries)
	err = inParts(whole.TimeRange, time.Millisecond, client.Forward, func(part client.TimeRange) error {
		r.TimeRange = part
		found, err := cl.Volume(ctx, r)
		if err != nil {
			return err
		}
		if len(found.Vector)+len(found.Matrix) >= r.Limit {
			io.Warn(fmt.Sprintf("the time range was fetched in parts, and only the %d largest series of each part "+
				"were added up; aggregate by fewer labels (-targetLabels)", r.Limit))
		}
		sums.addPart(found, part)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return sums.result(), nil
}

// volumeSums adds up the answers to the parts of a request.
type volumeSums struct {
	request client.VolumeRequest
	// series has the sums by the text of their labels.
	series map[string]*volumeSum
}

// volumeSum is the volume of one series.
type volumeSum struct {
	metric model.Metric
	total  model.SampleValue
	points map[model.Time]model.SampleValue
}

func (v *volumeSums) addPart(found *client.Result, part client.TimeRange) {
	for _, s := range found.Vector {
		v.add(s.Metric, part, s.Timestamp, s.Value)
	}
	for _, s := range found.Matrix {
		for _, p := range s.Values {
			v.add(s.Metric, part, p.Timestamp, p.Value)
		}
	}
}

func (v *volumeSums) add(metric model.Metric, part client.TimeRange, at model.Time, bytes model.SampleValue) {
	text := metric.String()
	sum := v.series[text]
	if sum == nil {
		sum = &volumeSum{metric: metric, points: map[model.Time]model.SampleValue{}}
		v.series[text] = sum
	}
	sum.total += bytes
	// The last point of a part has the time of the part's end, which is not in the part.
	sum.points[v.pointAt(min(at.UnixNano(), part.End.UnixNano()-1))] += bytes
}

// pointAt returns the timestamp of the point that covers an instant in an answer for the whole range.
func (v *volumeSums) pointAt(nanos int64) model.Time {
	return model.Time(querier.VolumeTimestamp(nanos, int64(v.request.Step), v.request.End.UnixNano()))
}

// result returns the largest series in the form of the store: a vector if there is one step or nothing.
func (v *volumeSums) result() *client.Result {
	texts := slices.SortedFunc(maps.Keys(v.series), func(a, b string) int {
		return cmp.Or(cmp.Compare(v.series[b].total, v.series[a].total), cmp.Compare(a, b))
	})
	limit := v.request.Limit
	if limit <= 0 {
		limit = querier.DefaultVolumeLimit
	}
	texts = texts[:min(len(texts), limit)]

	end := model.TimeFromUnixNano(v.request.End.UnixNano())
	oneStep := v.pointAt(v.request.Start.UnixNano()) == end
	if oneStep || len(texts) == 0 {
		out := &client.Result{Type: client.Vector}
		for _, text := range texts {
			sum := v.series[text]
			out.Vector = append(out.Vector, &model.Sample{Metric: sum.metric, Timestamp: end, Value: sum.total})
		}
		return out
	}

	out := &client.Result{Type: client.Matrix}
	for _, text := range texts {
		sum := v.series[text]
		s := &model.SampleStream{Metric: sum.metric}
		for _, at := range slices.Sorted(maps.Keys(sum.points)) {
			s.Values = append(s.Values, model.SamplePair{Timestamp: at, Value: sum.points[at]})
		}
		out.Matrix = append(out.Matrix, s)
	}
	return out
}
