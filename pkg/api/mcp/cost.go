package mcp

import (
	"context"
	"fmt"

	"logstore/internal/bytesize"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// tooCostly refuses a query that may read more than Config.MaxBytesRead.
type tooCostly struct{ estimate, limit int64 }

func (e *tooCostly) Error() string {
	return fmt.Sprintf("the call would read an estimated %s (%d bytes), and the limit logstore.mcp.max_bytes_read "+
		"is %s: shorten the time range, or select streams by service or label; the tool overview lists them",
		bytesize.Short(float64(e.estimate)), e.estimate, bytesize.Short(float64(e.limit)))
}

func (e *tooCostly) Unwrap() error { return querier.ErrLimit }

// afford refuses an expression if the streams of its selectors have too many bytes in some intervals. The estimate
// comes from the index. It is an upper bound, because skip indexes and the limit of lines may spare most of them.
func (c *call) afford(ctx context.Context, expr syntax.Expr, intervals ...model.Interval) error {
	if c.cfg.MaxBytesRead == 0 {
		return nil
	}
	var queries []*syntax.LogQuery
	syntax.Walk(expr, func(e syntax.Expr) {
		if query, ok := e.(*syntax.LogQuery); ok {
			queries = append(queries, query)
		}
	})
	var estimate int64
	for _, query := range queries {
		for _, interval := range intervals {
			key := fmt.Sprint(query.Matchers, interval)
			if _, known := c.estimates[key]; !known {
				stats, err := c.deps.Querier.IndexStats(ctx, query.Matchers, interval)
				if err != nil {
					return err
				}
				c.estimates[key] = stats.Bytes
			}
			estimate += c.estimates[key]
		}
	}
	if estimate > c.cfg.MaxBytesRead {
		return &tooCostly{estimate: estimate, limit: c.cfg.MaxBytesRead}
	}
	return nil
}

// guarded is the querier for the translation of a search, which probes lines before the cost of its query is known.
type guarded struct {
	Querier
	call *call
}

// Query refuses a probe that is too costly. The translation then does without it.
func (g guarded) Query(ctx context.Context, p engine.Params) (engine.Result, error) {
	if err := g.call.afford(ctx, p.Expr, widen(model.Interval{Start: p.Start, End: p.End}, p.Expr)); err != nil {
		return engine.Result{}, err
	}
	return g.Querier.Query(ctx, p)
}
