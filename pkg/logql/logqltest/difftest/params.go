package difftest

import (
	"time"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Params describes a log query or a metric query, for tests that run both kinds from one list. As in the HTTP API,
// the expression decides the kind, and the parameters of the other kind are ignored.
type Params struct {
	Text   string
	Expr   syntax.Expr
	Start  int64
	End    int64
	Step   time.Duration
	Levels pipeline.Levels

	// Instant is for a metric query.
	Instant bool
	// InArrivalOrder is the field of that name in refeval.Metric.
	InArrivalOrder bool

	// These are for a log query.
	Direction  model.Direction
	Limit      int
	Interval   time.Duration
	Categorize bool
}

// Query returns the parameters that both kinds have.
func (p Params) Query() engine.Query {
	return engine.Query{Text: p.Text, Expr: p.Expr, Start: p.Start, End: p.End, Levels: p.Levels}
}

// Log returns the request of a log query.
func (p Params) Log() engine.LogRequest {
	return engine.LogRequest{
		Query:      p.Query(),
		Direction:  p.Direction,
		Limit:      p.Limit,
		Interval:   p.Interval,
		Categorize: p.Categorize,
		Step:       p.Step,
	}
}

// Metric returns the request of a metric query.
func (p Params) Metric() engine.MetricRequest {
	return engine.MetricRequest{Query: p.Query(), Step: p.Step, Instant: p.Instant}
}

// Request returns the request of either kind. An instant query is a metric request whatever its expression is.
func (p Params) Request() engine.Request {
	if _, lines := p.Expr.(*syntax.LogQuery); lines && !p.Instant {
		return p.Log()
	}
	return p.Metric()
}
