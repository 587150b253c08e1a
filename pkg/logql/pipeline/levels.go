package pipeline

import (
	"cmp"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/limits"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// This file alone decides whether an entry has detected_level in a query.
//
// Loki has no structured metadata, and so no level, in periods before schema v13 and for tenants that disallow it. The
// series and streams of such entries must be Loki's, or the same alert would fire differently. So their level exists
// only for a query that asks for it:
//
//	                      a query that asks for levels          any other query
//	before v13            the stored level, else detected now   no level
//	metadata disallowed   the stored level                      no level
//	otherwise             the stored level                      the stored level
//
// The rule applies to each entry by its tenant and its timestamp, before the first stage. So an answer does not depend
// on how a query is split.

// Levels is the rule for one query. With the zero value each entry has the level that is stored with it.
type Levels struct {
	// Asked is set if the query names the level, or if its client shows levels apart from the labels of streams.
	Asked bool
	// BeforeV13 are the periods whose plain lines are stored without a level.
	BeforeV13 model.Intervals
	// Tenants has the settings of the tenants of the query, by their IDs.
	Tenants map[string]TenantLevels
}

// TenantLevels has the settings of a tenant that concern levels.
type TenantLevels struct {
	// Disallowed is set if the tenant has no structured metadata.
	Disallowed bool
	// Detector is nil if the tenant has no levels.
	Detector *logline.Detector
}

// LevelDetector returns the detector of a tenant's levels, and nil if its lines get no levels.
func LevelDetector(lim *limits.Limits) *logline.Detector {
	if !lim.DiscoverLogLevels {
		return nil
	}
	return logline.DetectorFor(lim.LogLevelFields, lim.LogLevelFromJSONMaxDepth)
}

// of returns the settings for a stream. Only in a query of several tenants does a stream name its tenant.
func (l *Levels) of(stream labels.Labels) TenantLevels {
	if len(l.Tenants) == 1 {
		for _, only := range l.Tenants {
			return only
		}
	}
	return l.Tenants[stream.Get(model.TenantLabel)]
}

func (l *Levels) anyTenant(holds func(TenantLevels) bool) bool {
	for _, t := range l.Tenants {
		if holds(t) {
			return true
		}
	}
	return false
}

// Within returns the rule for a query that reads only an interval, which spares queries of v13 all work for the rule.
func (l Levels) Within(span model.Interval) Levels {
	if !l.BeforeV13.Overlaps(span) {
		l.BeforeV13 = nil
	}
	return l
}

// Detects reports whether some entries may get a level that is not stored.
func (l *Levels) Detects() bool {
	return l.Asked && len(l.BeforeV13) > 0 && l.anyTenant(func(t TenantLevels) bool { return t.Detector != nil })
}

// hides reports whether some entries may lose the level that is stored.
func (l *Levels) hides() bool {
	return !l.Asked && (len(l.BeforeV13) > 0 || l.anyTenant(func(t TenantLevels) bool { return t.Disallowed }))
}

// NamesLevel reports whether a query asks for levels by its text: it reads the label, groups or matches by it, or has a
// search. A query that only gets rid of the label, by drop, without or ignoring, does not.
func NamesLevel(expr syntax.Expr) (names bool) {
	syntax.Walk(expr, func(e syntax.Expr) {
		names = names || slices.ContainsFunc(labelsReadBy(e), isLevelLabel)
	})
	return names
}

// OtherLevelLabel returns a label such as detected_level_extracted that a query reads, or "". A field named
// detected_level gets that label only if the entry has a level.
func OtherLevelLabel(q *syntax.LogQuery) string {
	for _, name := range labelsReadBy(q) {
		if isLevelLabel(name) && name != logline.DetectedLevel {
			return name
		}
	}
	return ""
}

func isLevelLabel(name string) bool { return rootOf(name) == logline.DetectedLevel }

// labelsReadBy returns the labels that one node of a query asks for.
func labelsReadBy(e syntax.Expr) (names []string) {
	switch e := e.(type) {
	case *syntax.LogQuery:
		for _, st := range e.Stages {
			names = append(names, labelsReadByStage(st)...)
		}
	case *syntax.RangeAggregation:
		if e.Unwrap != nil {
			names = append(names, e.Unwrap.Label)
			for _, f := range e.Unwrap.Filters {
				names = append(names, filterNames(f)...)
			}
		}
		names = append(names, labelsKeptBy(e.Grouping)...)
	case *syntax.VectorAggregation:
		return labelsKeptBy(e.Grouping)
	case *syntax.BinaryExpr:
		if m := e.Matching; m != nil {
			return slices.Concat(m.Include, labelsKeptBy(&syntax.Grouping{Without: !m.On, Labels: m.Labels}))
		}
	case *syntax.LabelReplace:
		return []string{e.Src}
	case *syntax.Call:
		if e.Func == syntax.FnLabelJoin {
			return e.Strings[2:]
		}
	}
	return names
}

func labelsKeptBy(g *syntax.Grouping) []string {
	if g == nil || g.Without {
		return nil
	}
	return g.Labels
}

func labelsReadByStage(st syntax.Stage) (names []string) {
	if syntax.IsAddition(st) {
		// Loki has no searches, so there is no answer to match.
		return append(labelsSearchedBy(st).names, logline.DetectedLevel)
	}
	if keep, ok := st.(*syntax.Keep); ok {
		for _, item := range keep.Items {
			names = append(names, item.Name)
		}
		return names
	}
	read, _ := stageNeeds(st) // Building the pipeline reports a bad template.
	return read.names
}

// WithLevels returns a pipeline that was just built under a rule.
func (p *Pipeline) WithLevels(l Levels) *Pipeline {
	if !(l.Detects() || l.hides()) || !p.WantsMetadata(logline.DetectedLevel) {
		return p
	}
	ruled := *p
	ruled.levels, ruled.detects = &l, l.Detects()
	if ruled.detects {
		ruled.levelsFromLines = l.needLines(p.written)
		if slices.ContainsFunc(p.guards, func(g labelGuard) bool { return len(g.levels) > 0 }) {
			ruled.filters |= skipindex.Columns
		}
	}
	return &ruled
}

// streamLevels applies the rule to the entries of one stream.
type streamLevels struct {
	*Levels
	TenantLevels
	// ofLabels is the level that the labels of the stream give to all its entries, or empty.
	ofLabels string
	// ofLine is the level that a column gives to the line of the current entry, or empty.
	ofLine string
	// pairs is scratch memory for the metadata of an entry.
	pairs []model.Pair
}

func (l *Levels) forStream(stream labels.Labels) *streamLevels {
	s := &streamLevels{Levels: l, TenantLevels: l.of(stream)}
	if l.Asked && s.Detector != nil {
		s.ofLabels = s.Detector.OfStream(stream)
	}
	return s
}

// detects reports whether an entry needs a level that is not stored.
func (s *streamLevels) detects(ts int64, meta []model.Pair) bool {
	return s.Asked && s.Detector != nil && s.BeforeV13.Contains(ts) && metadataValue(meta, logline.DetectedLevel) == ""
}

// apply returns the metadata that the stages see, which is valid until the next call. If columns replace the line, the
// only pair may be that of skipindex.LineLevels.
func (s *streamLevels) apply(ts int64, line []byte, meta []model.Pair) []model.Pair {
	if s.ofLine = lineLevel(meta); s.ofLine != "" {
		meta = nil
	}

	switch {
	case s.detects(ts, meta):
		level := cmp.Or(s.ofLabels, s.Detector.OfMetadata(meta), s.ofLine)
		if level == "" {
			level = s.Detector.OfLine(line).String()
		}
		s.pairs = append(s.withoutLevel(meta), model.Pair{Name: logline.DetectedLevel, Value: level})
		return s.pairs
	case !s.Asked && len(meta) > 0 && (s.Disallowed || s.BeforeV13.Contains(ts)):
		return s.withoutLevel(meta)
	}
	return meta
}

func (s *streamLevels) withoutLevel(meta []model.Pair) []model.Pair {
	s.pairs = s.pairs[:0]
	for _, pair := range meta {
		if pair.Name != logline.DetectedLevel {
			s.pairs = append(s.pairs, pair)
		}
	}
	return s.pairs
}
