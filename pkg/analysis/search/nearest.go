package search

import (
	"cmp"
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

const (
	// nearestTime bounds the search on one side of a time range. After nearestBytes it begins no further window.
	nearestTime  = 5 * time.Second
	nearestBytes = 256 << 20
	firstWindow  = int64(time.Hour)
	// lastTimestamp, in the year 2116, is the end of the times that requests can name.
	lastTimestamp = 1 << 62
)

var (
	errTooCostly = errors.New("looking further would take too long or read too much data")
	errLookback  = errors.New("max_query_lookback hides older lines")
)

// Nearest says where the lines of a query are, outside of a time range.
type Nearest struct {
	Before Side `json:"before"`
	After  Side `json:"after"`
}

// Side is the result for one side of a time range. The zero value means that no line on this side matches.
type Side struct {
	// Line is the timestamp of the matching line that is nearest to the range.
	Line int64 `json:"line,omitempty,string"`
	// Stopped is the reason why the search ended early. No line between the range and the timestamp Searched matches.
	Stopped  string `json:"stopped,omitempty"`
	Searched int64  `json:"searched,omitempty,string"`
}

// FindNearest returns the newest line before an interval and the oldest line after it, however far away they are. The
// lines of a metric query are those of its log queries. The interval itself is not read, and may be empty.
//
// Each side is read in windows that grow with their distance from the interval. So decades without lines take a few
// dozen lookups in the index, and the first match ends the search. A budget of time and bytes takes the place of
// max_query_length. All other limits of internal queries hold.
func FindNearest(ctx context.Context, q Querier, expr syntax.Expr, interval model.Interval) (Nearest, error) {
	oldest, err := q.OldestVisible(ctx)
	if err != nil {
		return Nearest{}, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, nearestTime, errTooCostly)
	defer cancel()

	var queries []*syntax.LogQuery
	syntax.Walk(expr, func(e syntax.Expr) {
		if query, ok := e.(*syntax.LogQuery); ok {
			queries = append(queries, query)
		}
	})

	var out Nearest
	var both sync.WaitGroup
	both.Go(func() {
		w := walk{querier: q, queries: queries, direction: model.Forward}
		out.After = w.run(ctx, model.Interval{Start: max(interval.End, oldest, 0), End: lastTimestamp})
	})
	w := walk{querier: q, queries: queries, direction: model.Backward}
	out.Before = w.run(ctx, model.Interval{Start: max(oldest, 0), End: interval.Start})
	both.Wait()

	if out.Before == (Side{}) && oldest > 0 {
		out.Before = Side{Stopped: errLookback.Error(), Searched: oldest}
	}
	return out, nil
}

// walk is the search on one side of a time range.
type walk struct {
	querier   Querier
	queries   []*syntax.LogQuery
	direction model.Direction
	bytesRead int64
}

// run returns the first match of an interval. The windows start small again at the first line of the selected streams,
// because filters cost time only from there on.
func (w *walk) run(ctx context.Context, rest model.Interval) Side {
	var selectors []*syntax.LogQuery
	filtered := false
	for _, query := range w.queries {
		selectors = append(selectors, &syntax.LogQuery{Matchers: query.Selection()})
		filtered = filtered || len(query.Stages) > 0
	}

	side := w.inWindows(ctx, selectors, rest)
	if side.Line == 0 || !filtered {
		return side
	}
	if w.direction == model.Forward {
		rest.Start = side.Line
	} else {
		rest.End = side.Line + 1
	}
	return w.inWindows(ctx, w.queries, rest)
}

func (w *walk) inWindows(ctx context.Context, queries []*syntax.LogQuery, rest model.Interval) Side {
	for length := firstWindow; !rest.Empty(); length += length / 2 {
		length = min(length, rest.End-rest.Start)
		window := rest
		var searched int64
		if w.direction == model.Forward {
			searched = rest.Start
			rest.Start += length
			window.End = rest.Start
		} else {
			searched = rest.End
			rest.End -= length
			window.Start = rest.End
		}

		line, err := w.firstLine(ctx, queries, window)
		if err != nil {
			return Side{Stopped: cmp.Or(context.Cause(ctx), err).Error(), Searched: searched}
		}
		if line != 0 {
			return Side{Line: line}
		}
	}
	return Side{}
}

// firstLine returns the timestamp of the first line of a window that any of the queries selects, or zero.
func (w *walk) firstLine(ctx context.Context, queries []*syntax.LogQuery, window model.Interval) (int64, error) {
	if w.bytesRead >= nearestBytes {
		return 0, errTooCostly
	}

	var first int64
	for _, query := range queries {
		text := query.String()
		res, err := w.querier.Query(querier.WithInternalQueries(ctx, text), engine.LogRequest{
			Query: engine.Query{
				Text:        text,
				Expr:        query,
				Start:       window.Start,
				End:         window.End,
				LeastLength: math.MaxInt64 / 2,
			},
			Direction: w.direction,
			Limit:     1,
			// The empty splits of decades would flood the results cache.
			Unsplit: true,
		})
		if err != nil {
			return 0, err
		}
		querier.PassOn(ctx, res.Warnings)
		w.bytesRead += res.Stats.BytesProcessed

		streams, _ := res.Value.(engine.Streams)
		for _, stream := range streams {
			if at := stream.Entries[0].Timestamp; first == 0 || (at < first) == (w.direction == model.Forward) {
				first = at
			}
		}
	}
	return first, nil
}
