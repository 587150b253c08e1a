package detected

import (
	"context"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/membudget"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
)

// Querier reads for the tenants of the context. *querier.Querier implements it.
type Querier interface {
	Query(ctx context.Context, req engine.Request) (engine.Result, error)
	Series(ctx context.Context, selectors [][]*labels.Matcher, interval model.Interval) ([]labels.Labels, error)
}

// Finder detects fields and labels. It keeps no state, and is safe for concurrent use.
type Finder struct {
	Querier Querier
	// Memory is what a request draws on that comes without an account of its own; nil has no bound.
	Memory *membudget.Budget
}
