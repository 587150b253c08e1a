package querier

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"sync"
	"time"

	"logstore/internal/cpupool"
	"logstore/internal/membudget"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/deletes"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// DeleteLevels is deletes.Store.Levels. Without one, each line has the level that is stored with it.
type DeleteLevels func(tenant string, query *syntax.LogQuery) pipeline.Levels

func (l DeleteLevels) of(r deletes.Request, query *syntax.LogQuery) pipeline.Levels {
	if l == nil {
		return pipeline.Levels{}
	}
	return l(r.Tenant, query).Within(model.Interval{Start: r.First, End: r.Last + 1})
}

// DeletePreview counts the lines that delete requests hide, and caches the numbers for a moment, for pages that poll.
type DeletePreview struct {
	source logql.Queryable
	levels DeleteLevels
	pool   *cpupool.Pool
	logger *slog.Logger

	mu    sync.Mutex
	known map[string]countedLines
}

// NewDeletePreview counts lines of a source that hides none.
func NewDeletePreview(source logql.Queryable, levels DeleteLevels, pool *cpupool.Pool, logger *slog.Logger) *DeletePreview {
	return &DeletePreview{source: source, levels: levels, pool: pool, logger: logger, known: map[string]countedLines{}}
}

type countedLines struct {
	lines int64
	at    time.Time
}

const (
	// countedFor is how long such a number is shown again.
	countedFor = 30 * time.Second
	// maxCountedBytes bounds what is read for one of them, and maxCountingMemory what is held.
	maxCountedBytes, maxCountingMemory = 512 << 20, 64 << 20
)

// Count counts the lines that a delete request hides, as far as that is cheap. One request is counted at a time.
func (c *DeletePreview) Count(ctx context.Context, r deletes.Request) (int64, bool) {
	query, err := syntax.ParseLog(r.Query)
	if err != nil {
		return 0, false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	key, now := r.Tenant+":"+r.ID, time.Now()
	if known, ok := c.known[key]; ok && now.Sub(known.at) < countedFor {
		return known.lines, true
	}
	if ctx.Err() != nil {
		return 0, false
	}
	lines, err := c.count(tenant.Inject(ctx, r.Tenant), query, r)
	if err != nil {
		c.logger.Debug("cannot count the lines that a delete request hides", "tenant", r.Tenant, "request", r.ID, "err", err)
		return 0, false
	}
	maps.DeleteFunc(c.known, func(_ string, known countedLines) bool { return now.Sub(known.at) >= countedFor })
	c.known[key] = countedLines{lines, now}
	return lines, true
}

// count counts the lines that a request's query finds, those too that are hidden.
func (c *DeletePreview) count(ctx context.Context, query *syntax.LogQuery, r deletes.Request) (int64, error) {
	fetches := &logql.FetchStats{}
	n, err := countLines(logql.WithFetchStats(ctx, fetches), &engine.Engine{Pool: c.pool}, c.source, c.levels, query, r, engine.Limits{
		MaxBytesRead:   maxCountedBytes,
		Memory:         membudget.New(maxCountingMemory, maxCountingMemory).Open(),
		MaxParallelism: 1,
	})
	if err != nil {
		return 0, err
	}
	if warnings := completeness.Of(fetches).Warnings; len(warnings) > 0 {
		return 0, errors.New(warnings[0]) // a number has no place for a warning
	}
	return n, nil
}

// countLines counts the lines that a log query returns within the bounds of a request.
func countLines(
	ctx context.Context, e *engine.Engine, source logql.Queryable, levels DeleteLevels,
	query *syntax.LogQuery, r deletes.Request, lim engine.Limits,
) (int64, error) {
	req := engine.CountRequest(query, model.Interval{Start: r.First, End: r.Last + 1})
	req.Levels = levels.of(r, query)
	res, err := e.Run(ctx, source, req, lim)
	n := int64(0)
	if v, ok := res.Value.(engine.Vector); ok {
		for i := range v {
			n += int64(v[i].Points[0].V)
		}
	}
	return n, err
}
