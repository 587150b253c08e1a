package mcp

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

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
		"is %s: shorten the time range, or select streams by service or label; the overview tool lists them",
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
			bytes, err := c.bytesOf(ctx, query.Selection(), interval)
			if share := c.cfg.MaxBytesRead / int64(len(queries)*len(intervals)); bytes > share {
				// Other services match service:a only by a field, which their skip indexes mostly rule out.
				var own int64
				own, err = c.bytesOfService(ctx, query, interval)
				bytes = cmp.Or(own, bytes)
			}
			if err != nil {
				return err
			}
			estimate += bytes
		}
	}
	if estimate > c.cfg.MaxBytesRead {
		return &tooCostly{estimate: estimate, limit: c.cfg.MaxBytesRead}
	}
	return nil
}

// bytesOfService returns the bytes in the streams of the service that a query requires, and 0 if it requires none.
func (c *call) bytesOfService(ctx context.Context, query *syntax.LogQuery, interval model.Interval) (int64, error) {
	var total int64
	for _, matchers := range syntax.ServiceSelectors(query.Stages) {
		bytes, err := c.bytesOf(ctx, slices.Concat(query.Selection(), matchers), interval)
		if err != nil {
			return 0, err
		}
		total += bytes
	}
	return total, nil
}

func (c *call) bytesOf(ctx context.Context, matchers []*labels.Matcher, interval model.Interval) (int64, error) {
	key := fmt.Sprint(matchers, interval)
	if _, known := c.estimates[key]; !known {
		stats, err := c.deps.Querier.IndexStats(ctx, matchers, interval)
		if err != nil {
			return 0, err
		}
		c.estimates[key] = stats.Bytes
	}
	return c.estimates[key], nil
}

// guarded is the querier for the queries that package search writes: those of notes, pipes and subsearches.
type guarded struct {
	Querier
	call *call
}

// Query refuses a lookup that is too costly.
func (g guarded) Query(ctx context.Context, req engine.Request) (engine.Result, error) {
	p := req.Common()
	if err := g.call.afford(ctx, p.Expr, widen(model.Interval{Start: p.Start, End: p.End}, p.Expr)); err != nil {
		return engine.Result{}, err
	}
	return g.Querier.Query(ctx, req)
}
