package services

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/querier"
)

// A step has its beginning and lacks its end, as a query for lines does. But skip indexes round timestamps up, and so
// answer only the opposite, which is a range of LogQL. The steps of a busy service therefore take LogQL's bounds. So
// that its ranges keep their lines, those exactly at the beginning of a range are added to its first step, and those at
// its end are taken from its last step.
//
// A quiet service has few lines to read, and a single one may decide when it counts as slow or silent. Jobs that write
// on the minute are such services, so their steps keep the bounds of a query for lines.

// quietBytes is the most that a quiet service writes in an average step.
const quietBytes = 4 << 10

// window returns the range that has the lines of a step.
func window(step time.Duration, busy bool) string {
	if busy {
		return fmt.Sprintf("[%dns]", step)
	}
	return fmt.Sprintf("[%dns] offset 1ns", step)
}

// edge is the beginning or the end of a range, with the number of lines that each service has exactly there.
type edge struct {
	at    int64
	lines map[string]int64
}

// refinement narrows a log query to some of its lines.
type refinement func(*syntax.LogQuery) *syntax.LogQuery

// edges returns the edges of both ranges, each once, as if each busy service had a line there.
func (r *reader) edges() (edges []edge) {
	each := map[string]int64{}
	for name, s := range r.byName {
		if s.busy {
			each[name] = 1
		}
	}
	start, end, back := r.Range.Start, r.Range.End, int64(r.Shift)
	for _, at := range slices.Compact(slices.Sorted(slices.Values([]int64{start - back, end - back, start, end}))) {
		edges = append(edges, edge{at: at, lines: each})
	}
	return edges
}

// countAt counts some of the lines at the edges. It asks only for the services that have lines there.
func (r *reader) countAt(ctx context.Context, edges []edge, refine refinement) ([]edge, error) {
	counted := make([]edge, len(edges))
	group, ctx := errgroup.WithContext(ctx)
	for i, e := range edges {
		counted[i] = edge{at: e.at, lines: map[string]int64{}}
		if len(e.lines) == 0 {
			continue
		}
		group.Go(func() error {
			lines := refine(r.selector(slices.Sorted(maps.Keys(e.lines))))
			text := fmt.Sprintf("sum by (%s) (count_over_time(%s [1ns]))", r.label, lines)
			expr, err := syntax.Parse(text)
			if err != nil {
				return err
			}
			query := engine.Query{Text: text, Expr: expr, Start: e.at, End: e.at}
			res, err := r.querier.Query(ctx, engine.MetricRequest{Query: query, Instant: true})
			querier.PassOn(ctx, res.Warnings)
			vector, _ := res.Value.(engine.Vector)
			for _, series := range vector {
				if name := series.Labels.Get(r.label); e.lines[name] > 0 {
					counted[i].lines[name] = int64(series.Points[0].V)
				}
			}
			return err
		})
	}
	return counted, group.Wait()
}

// moveEdges corrects the first and the last step of both ranges in a list of each service.
func (r *reader) moveEdges(edges []edge, list func(*Service) *[]int64) {
	add := func(at int64, step int, sign int64) {
		i := slices.IndexFunc(edges, func(e edge) bool { return e.at == at })
		for name, lines := range edges[i].lines {
			counts := list(r.byName[name])
			steps := r.allocate(counts)
			steps[step] = max(0, steps[step]+sign*lines) // Lines may have arrived between the two queries.
			if slices.Max(steps) == 0 {
				*counts = nil
			}
		}
	}
	for i, back := range []int64{int64(r.Shift), 0} {
		add(r.Range.Start-back, i*r.steps(), 1)
		add(r.Range.End-back, (i+1)*r.steps()-1, -1)
	}
}
