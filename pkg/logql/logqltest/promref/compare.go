package promref

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/util/annotations"
)

// Times are the steps of a range query. Without a Step they are an instant query at End.
type Times struct {
	Start time.Time
	End   time.Time
	Step  time.Duration
}

// Key identifies a value of an answer.
type Key struct {
	// Labels is the text of the labels, or Scalar.
	Labels string
	Millis int64
}

// Scalar stands for the labels of an instant query's scalar, which must not pass for a vector.
const Scalar = "scalar"

// Answer has the values of a result.
type Answer map[Key]float64

var prometheus = promql.NewEngine(promql.EngineOpts{MaxSamples: 1e7, Timeout: time.Hour})

// Diff returns how a store's answer or error differs from what Prometheus gives, or "".
func (s *Scene) Diff(ctx context.Context, e Expr, at Times, got Answer, err error) string {
	query, refused := s.newQuery(ctx, e, at)
	if refused != nil {
		return "Prometheus refuses the expression: " + refused.Error()
	}
	defer query.Close()
	result := query.Exec(ctx)
	if (err == nil) != (result.Err == nil) {
		return fmt.Sprintf("want the error %v, got %v", result.Err, err)
	}

	want := answerOf(result)
	for key, w := range want {
		g, ok := got[key]
		// Sums may differ in their last digit.
		equal := g == w || (math.IsNaN(g) && math.IsNaN(w)) || math.Abs(g/w-1) <= 1e-12
		if !ok || !equal {
			return fmt.Sprintf("%v: want %v, got %v (present: %v)", key, w, g, ok)
		}
	}
	if len(got) != len(want) {
		return fmt.Sprintf("want %d values, got %d", len(want), len(got))
	}
	return ""
}

func (s *Scene) newQuery(ctx context.Context, e Expr, at Times) (promql.Query, error) {
	all := &storage.MockQueryable{MockQuerier: &storage.MockQuerier{
		SelectMockFunction: func(bool, *storage.SelectHints, ...*labels.Matcher) storage.SeriesSet {
			return &seriesSet{series: s.series}
		},
	}}
	if at.Step == 0 {
		return prometheus.NewInstantQuery(ctx, all, nil, s.promQL(e), at.End)
	}
	return prometheus.NewRangeQuery(ctx, all, nil, s.promQL(e), at.Start, at.End, at.Step)
}

func answerOf(result *promql.Result) Answer {
	out := Answer{}
	switch v := result.Value.(type) {
	case promql.Scalar:
		out[Key{Scalar, v.T}] = v.V
	case promql.Vector:
		for _, sample := range v {
			out[Key{sample.Metric.String(), sample.T}] = sample.F
		}
	case promql.Matrix:
		for _, series := range v {
			for _, p := range series.Floats {
				out[Key{series.Metric.String(), p.T}] = p.F
			}
		}
	}
	return out
}

// seriesSet is a storage.SeriesSet of a list.
type seriesSet struct {
	series []promql.Series
	taken  int
}

func (s *seriesSet) Next() bool {
	s.taken++
	return s.taken <= len(s.series)
}

func (s *seriesSet) At() storage.Series              { return promql.NewStorageSeries(s.series[s.taken-1]) }
func (*seriesSet) Err() error                        { return nil }
func (*seriesSet) Warnings() annotations.Annotations { return nil }
