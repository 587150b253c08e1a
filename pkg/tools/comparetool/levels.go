package comparetool

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/english"
	"logstore/internal/truncate"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/tools/client"
)

// On Loki's bucket, logstore returns the levels that Loki has stored. After the move it detects the levels of new lines
// itself. So equal answers say nothing about the future of a query that depends on levels. This file detects the levels
// of a sample of the stored lines again, and reports the changes that such a query would notice.

// checkLevels makes the verdict Known if new lines like the stored ones will give the query another answer.
func (j *judge) checkLevels(ctx context.Context, q query, r *Result) {
	expr, err := syntax.Parse(q.text)
	if err != nil {
		return
	}
	notices := sensitivityToLevels(expr)
	if notices == nil {
		return
	}

	sample, err := j.sampleOf(ctx, q.tenant, expr)
	if err != nil {
		r.addNote("the query depends on levels, which could not be checked: " + err.Error())
		return
	}
	stored, changed, example := 0, 0, ""
	for _, e := range sample {
		before := e.Metadata[levelLabel]
		if before == "" {
			continue
		}
		stored++
		if after := detectLevel(e); notices(before, after) {
			changed++
			example = fmt.Sprintf("%s instead of %s for %s", after, before, strconv.Quote(truncate.Short(e.Line)))
		}
	}

	switch link := differencesPage + "#levels"; {
	case changed > 0:
		r.Verdict = Known
		r.addNote(fmt.Sprintf("after the move, new lines get other levels, unless their shipper sets %s: "+
			"%d of %d sampled lines, such as %s", levelLabel, changed, stored, example))
		if !slices.Contains(r.Known, link) {
			r.Known = append(r.Known, link)
		}
	case stored > 0:
		r.addNote(fmt.Sprintf("after the move, logstore detects the levels; that changes nothing for %s",
			english.Plural(stored, "sampled line")))
	}
}

// detectLevel returns the level that a push would give an entry under the default limits.
func detectLevel(e client.Entry) string {
	var metadata []model.Pair
	for name, value := range e.Metadata {
		metadata = append(metadata, model.Pair{Name: name, Value: value})
	}
	d := logline.DefaultDetector
	return cmp.Or(d.OfStream(labels.FromMap(e.Labels)), d.OfMetadata(metadata), d.OfLine([]byte(e.Line)).String())
}

// sampleOf returns the newest lines that each selector of a query reads, as they are stored.
func (j *judge) sampleOf(ctx context.Context, tenant string, expr syntax.Expr) (sample []client.Entry, err error) {
	var requests []client.Range
	var length, offset time.Duration
	syntax.Walk(expr, func(part syntax.Expr) {
		switch part := part.(type) {
		case *syntax.RangeAggregation: // Its log query is the next part.
			length, offset = part.Range, part.Offset
		case *syntax.LogQuery:
			request := client.Range{
				Query:      lineFiltersOf(part).String(),
				Start:      j.window.Start.Add(-length - offset),
				End:        j.window.End.Add(-offset),
				Limit:      j.limit,
				Direction:  client.Backward,
				Categorize: true,
			}
			if !slices.Contains(requests, request) {
				requests = append(requests, request)
			}
		}
	})

	for _, request := range requests {
		result, err := j.logstore.WithDefaultTenant(tenant).QueryRange(ctx, request)
		if err != nil {
			return nil, err
		}
		sample = append(sample, result.Entries()...)
	}
	return sample, nil
}

// lineFiltersOf returns the selector of a query with the line filters that see the stored line.
func lineFiltersOf(q *syntax.LogQuery) *syntax.LogQuery {
	plain := &syntax.LogQuery{Matchers: q.Matchers}
	for _, stage := range q.Stages {
		if syntax.WritesLine(stage) {
			break
		}
		if _, ok := stage.(*syntax.LineFilter); ok {
			plain.Stages = append(plain.Stages, stage)
		}
	}
	return plain
}

// sensitivityToLevels returns a function that reports whether a query can tell two levels apart. It returns nil if the
// query does not depend on levels.
func sensitivityToLevels(expr syntax.Expr) func(a, b string) bool {
	differ := func(a, b string) bool { return a != b }
	switch {
	case splitsByLevel(expr, ""):
		return differ
	case !pipeline.NamesLevel(expr):
		return nil
	}

	var filters []*labels.Matcher
	syntax.Walk(expr, func(part syntax.Expr) {
		for _, stage := range stagesOf(part) {
			if s, ok := stage.(*syntax.LabelFilterStage); ok {
				if f, ok := s.Filter.(*syntax.StringFilter); ok && f.Matcher.Name == levelLabel {
					filters = append(filters, f.Matcher)
				}
			}
		}
	})
	if len(filters) < strings.Count(expr.String(), levelLabel) {
		return differ // The query also uses the level in another way.
	}
	return func(a, b string) bool {
		return slices.ContainsFunc(filters, func(m *labels.Matcher) bool { return m.Matches(a) != m.Matches(b) })
	}
}

// splitsByLevel reports whether the answer depends on a series for each level, as that of count_over_time without a
// sum does. mergedBy is the aggregation around expr that merges such series, if there is one.
func splitsByLevel(expr syntax.Expr, mergedBy string) bool {
	switch e := expr.(type) {
	case *syntax.RangeAggregation:
		hasLevel := !e.Properties().Absence && !slices.ContainsFunc(e.Query.Stages, removesLevel) &&
			(e.Grouping == nil || keepsLevel(e.Grouping))
		return hasLevel && (mergedBy == "" || mergedBy != e.Properties().MergedBy())
	case *syntax.VectorAggregation:
		if e.Grouping != nil && keepsLevel(e.Grouping) {
			return splitsByLevel(e.Expr, "")
		}
		return splitsByLevel(e.Expr, e.Op)
	case *syntax.BinaryExpr:
		_, byNumber := e.Right.(*syntax.Literal)
		if scales := byNumber && (e.Op == "*" || e.Op == "/"); scales {
			return splitsByLevel(e.Left, mergedBy)
		}
		return splitsByLevel(e.Left, "") || splitsByLevel(e.Right, "")
	case *syntax.LabelReplace:
		return splitsByLevel(e.Expr, mergedBy)
	case *syntax.Call:
		return slices.ContainsFunc(e.Args, func(arg syntax.SampleExpr) bool { return splitsByLevel(arg, "") })
	}
	return false
}

func keepsLevel(g *syntax.Grouping) bool { return slices.Contains(g.Labels, levelLabel) != g.Without }

func removesLevel(stage syntax.Stage) bool {
	switch stage := stage.(type) {
	case *syntax.Drop:
		return slices.Contains(stage.Items, syntax.LabelItem{Name: levelLabel})
	case *syntax.Keep:
		return !slices.ContainsFunc(stage.Items, func(item syntax.LabelItem) bool { return item.Name == levelLabel })
	}
	return false
}
