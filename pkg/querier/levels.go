package querier

import (
	"context"
	"fmt"
	"slices"

	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
)

// asksForLevels reports whether a query gets levels where Loki has none (pipeline.Levels). Categorized lines do, as
// their levels split no stream: the page, the commands and Grafana ask for those.
func asksForLevels(ctx context.Context, expr syntax.Expr, categorize bool) bool {
	_, lines := expr.(*syntax.LogQuery)
	internal := ctx.Value(internalKey{}) != nil
	return lines && (categorize || internal) || pipeline.NamesLevel(expr)
}

// levelsOf returns the rule of levels for a query of the tenants.
func (q *Querier) levelsOf(ids []string, asked bool) pipeline.Levels {
	l := pipeline.Levels{Asked: asked, BeforeV13: q.cfg.BeforeV13, Tenants: map[string]pipeline.TenantLevels{}}
	for _, id := range ids {
		lim := q.deps.Limits.For(id)
		t := pipeline.TenantLevels{Disallowed: !lim.AllowStructuredMetadata}
		if asked && len(l.BeforeV13) > 0 {
			t.Detector = pipeline.LevelDetector(lim)
		}
		l.Tenants[id] = t
	}
	return l
}

// levelsKey is equal for rules that give the same levels. It is empty if all entries have their stored level.
func levelsKey(ids []string, l *pipeline.Levels) string {
	disallowed := func(id string) bool { return l.Tenants[id].Disallowed }
	if len(l.BeforeV13) == 0 && !slices.ContainsFunc(ids, disallowed) {
		return ""
	}

	key := fmt.Append(nil, l.BeforeV13)
	for _, id := range ids {
		key = fmt.Appendln(key, disallowed(id))
		if detector := l.Tenants[id].Detector; detector != nil {
			key = fmt.Appendln(key, detector)
		}
	}
	if l.Asked {
		key = append(key, "with levels"...)
	}
	return string(key)
}
