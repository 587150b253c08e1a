package querier

import (
	"context"
	"fmt"
	"time"

	"logstore/pkg/logql/engine"
	"logstore/pkg/ruler/rules"
)

// QueryRule evaluates the query of a rule as the API would. A result with warnings comes with a *rules.IncompleteError.
// max_query_series does not apply if rules.WantsAllSeries says so.
func (q *Querier) QueryRule(ctx context.Context, query string, ts time.Time) ([]rules.Sample, error) {
	at := ts.UnixNano()
	p := engine.MetricRequest{Query: engine.Query{Text: query, Start: at, End: at}, Instant: true}
	if err := p.Parse(); err != nil {
		return nil, err
	}
	res, err := q.query(WithSource(ctx, RuleSource), p, queryOptions{rule: true, allSeries: rules.WantsAllSeries(ctx)})
	if err != nil {
		return nil, err
	}
	if len(res.Warnings) > 0 {
		err = &rules.IncompleteError{Warnings: res.Warnings}
	}
	switch v := res.Value.(type) {
	case engine.Scalar:
		return []rules.Sample{{Time: v.T, Value: v.V}}, err
	case engine.Vector:
		out := make([]rules.Sample, len(v))
		for i, s := range v {
			out[i] = rules.Sample{Labels: s.Labels, Time: s.Points[0].T, Value: s.Points[0].V}
		}
		return out, err
	}
	return nil, fmt.Errorf("rule result is not a vector or scalar but %s", res.Value.Type())
}

// QueryRuleLines runs a log query of an alert's template.
func (q *Querier) QueryRuleLines(ctx context.Context, p engine.LogRequest) (engine.Result, error) {
	return q.query(WithSource(ctx, RuleSource), p, queryOptions{scan: true, rule: true})
}
