package logcli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// metric runs a metric query over a time range, in parts if the store rejects the whole range.
func (q *query) metric(ctx context.Context, io *cli.IO, cl *client.Client, r client.Range, p *printer) error {
	all := &stats{}
	show := newProgress(io, r, q.quiet)
	show.query.Direction = client.Forward
	defer show.End()
	result, err := metricRange(ctx, cl, r, all, show)
	show.End()
	if err != nil {
		return err
	}
	if !isEmpty(result) {
		io.Page()
	}
	if err := p.result(result); err != nil {
		return err
	}
	all.note(io, q.stats)
	return q.check(!isEmpty(result))
}

func isEmpty(r *client.Result) bool {
	return len(r.Streams)+len(r.Matrix)+len(r.Vector) == 0 && r.Scalar == nil
}

// metricRange runs a metric query over a time range. If the store rejects that as too long, it queries parts of it whose
// points are those of the whole.
func metricRange(ctx context.Context, cl *client.Client, r client.Range, all *stats, show *progress) (*client.Result, error) {
	r.Limit, r.Direction = 0, ""
	result, err := cl.QueryRange(ctx, r)
	if err == nil {
		all.add(result)
	}
	if !client.TooLong(err) {
		return result, err
	}
	if r.Step == 0 {
		r.Step = max(time.Second, r.End.Sub(r.Start).Truncate(250*time.Second)/250) // the store's default for the whole range
	}
	// On multiples of the step, counted from 1970, as in the store: otherwise each part would have an extra point.
	down := func(t time.Time) time.Time { return t.Add(-time.Duration(t.UnixNano() % int64(r.Step))) }
	points := client.TimeRange{Start: down(r.Start), End: down(r.End.Add(r.Step - 1)).Add(r.Step)}
	whole := &client.Result{Type: client.Matrix}
	series := map[model.Fingerprint]*model.SampleStream{}
	err = inParts(points, r.Step, client.Forward, func(part client.TimeRange) error {
		// The end has a point, too, and an empty range is rejected.
		r.Start, r.End = part.Start, part.End.Add(max(-r.Step, part.Start.Sub(part.End)+1))
		result, err := cl.QueryRange(ctx, r)
		if err != nil {
			return err
		}
		if result.Type != client.Matrix {
			return fmt.Errorf("unexpected result type %s for a metric query", result.Type)
		}
		all.add(result)
		for _, s := range result.Matrix {
			key := s.Metric.Fingerprint()
			if series[key] == nil {
				series[key] = &model.SampleStream{Metric: s.Metric}
				whole.Matrix = append(whole.Matrix, series[key])
			}
			series[key].Values = append(series[key].Values, s.Values...)
		}
		show.reached(part.End, len(whole.Matrix))
		return nil
	})
	slices.SortFunc(whole.Matrix, func(a, b *model.SampleStream) int { return cmp.Compare(a.Metric.String(), b.Metric.String()) })
	return whole, err
}

// result writes the result of a metric query: a table on a terminal and JSON elsewhere, unless -output selects another format.
func (p *printer) result(r *client.Result) error {
	var value any
	switch r.Type {
	case client.Matrix:
		value = emptyNotNull(r.Matrix)
	case client.Vector:
		value = emptyNotNull(r.Vector)
	case client.Scalar:
		value = r.Scalar
	case client.Streams:
		return p.page(r.Entries())
	}
	switch p.mode {
	case modeDefault:
		if p.io.OnTerminal() {
			return p.table(r)
		}
	case modeTable:
		return p.table(r)
	case modeJSONL, modeExport:
		return p.series(r)
	}
	return p.io.JSON(value)
}

func emptyNotNull[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

func (p *printer) series(r *client.Result) error {
	enc := json.NewEncoder(p.out)
	enc.SetEscapeHTML(false)
	for _, s := range r.Matrix {
		if err := enc.Encode(s); err != nil {
			return err
		}
	}
	for _, s := range r.Vector {
		if err := enc.Encode(s); err != nil {
			return err
		}
	}
	if r.Scalar != nil {
		if err := enc.Encode(r.Scalar); err != nil {
			return err
		}
	}
	return p.out.Flush()
}

// table writes a row for each point: its time, the labels, the value.
func (p *printer) table(r *client.Result) error {
	if isEmpty(r) {
		return nil
	}
	all := slices.Clone(r.Matrix)
	add := func(m model.Metric, at model.Time, v model.SampleValue) {
		all = append(all, &model.SampleStream{Metric: m, Values: []model.SamplePair{{Timestamp: at, Value: v}}})
	}
	for _, s := range r.Vector {
		add(s.Metric, s.Timestamp, s.Value)
	}
	if r.Scalar != nil {
		add(nil, r.Scalar.Timestamp, r.Scalar.Value)
	}
	names := map[string]bool{}
	for _, s := range all {
		for name := range s.Metric {
			names[string(name)] = true
		}
	}
	columns := slices.Sorted(maps.Keys(names))
	rows := [][]string{slices.Concat([]string{"time"}, columns, []string{"value"})}
	for _, s := range all {
		for _, v := range s.Values {
			row := []string{v.Timestamp.Time().In(p.location).Format(time.RFC3339)}
			for _, name := range columns {
				row = append(row, cell(string(s.Metric[model.LabelName(name)])))
			}
			rows = append(rows, append(row, v.Value.String()))
		}
	}
	return p.io.Table(rows...)
}

// cell returns a dash for an empty cell.
func cell(text string) string { return cmp.Or(text, "-") }
