package deletes

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// A request deletes the lines that its query returns. Before schema v13 most lines are stored without a level, and a
// query that names detected_level gets the level that is detected when it runs (pipeline.Levels). So does a request.
//
// Loki and earlier releases find no level in these lines. For them, | detected_level!="error" would delete the errors,
// too. So a new request begins with a filter that spares each line without a level.

// Levels returns the rule of levels for the query of a tenant's request. Whatever counts, hides or erases the lines of
// a request takes the rule from here.
func (s *Store) Levels(tenant string, q *syntax.LogQuery) pipeline.Levels {
	if !pipeline.NamesLevel(q) {
		return pipeline.Levels{}
	}
	return pipeline.Levels{
		Asked:     true,
		BeforeV13: s.cfg.BeforeV13,
		Tenants:   map[string]pipeline.TenantLevels{tenant: {Detector: pipeline.LevelDetector(s.limits.For(tenant))}},
	}
}

// spareLinesWithoutLevel returns the query of a new request, with the filter that other programs need.
func (s *Store) spareLinesWithoutLevel(tenant string, p Params) (string, error) {
	q, err := syntax.ParseLog(p.Query)
	if err != nil || syntax.SearchAddition(q) != "" {
		return p.Query, nil //nolint:nilerr // check refuses an invalid query, and Loki refuses a search.
	}
	levels := s.Levels(tenant, q).Within(model.Interval{Start: p.Start, End: p.End + 1})
	if !levels.Detects() {
		return p.Query, nil
	}

	if other := pipeline.OtherLevelLabel(q); other != "" {
		// Whether a line has that label depends on its stream and its fields, so no one filter can require it.
		return "", refuse("invalid query: in logs stored before schema v13, Loki and earlier logstore releases "+
			"read %s differently, so after a rollback this request could delete the wrong lines. "+
			"Extract the field under a different name instead, as in "+
			`| logfmt field_level="%s" | field_level="debug"`, other, logline.DetectedLevel)
	}
	if requiresLevel(q.Stages) {
		return p.Query, nil
	}
	hasLevel := &syntax.StringFilter{Matcher: labels.MustNewMatcher(labels.MatchNotEqual, logline.DetectedLevel, "")}
	first := []syntax.Stage{&syntax.LabelFilterStage{Filter: hasLevel}}
	return syntax.InsertStages(p.Query, map[int][]syntax.Stage{syntax.AfterSelector: first})
}

// requiresLevel reports whether the first stage that is no line filter drops each line without a level.
func requiresLevel(stages []syntax.Stage) bool {
	i := slices.IndexFunc(stages, func(st syntax.Stage) bool {
		_, filtersLines := st.(*syntax.LineFilter)
		return !filtersLines
	})
	stage, ok := stages[i].(*syntax.LabelFilterStage) // Some stage names the level, so there is one.
	if !ok {
		return false
	}
	filter, ok := stage.Filter.(*syntax.StringFilter)
	return ok && filter.Matcher.Name == logline.DetectedLevel && !filter.Matcher.Matches("")
}
