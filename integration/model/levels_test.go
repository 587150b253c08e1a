//go:build linux

package model

import (
	"cmp"
	"math"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	pkgmodel "logstore/pkg/model"
)

// asRelease070 is the variant of a push that stores its lines as release 0.7.0 did: each with the level that the
// detector of that release found, also before schema v13. The client sends these levels as metadata, which the
// distributor keeps. So the chunks have the same bytes as after a push to a member of that release.
const asRelease070 = "0.7.0"

// detectLevel returns the level that today's detector finds, or that of release 0.7.0.
func detectLevel(e *refeval.Entry, variant string) string {
	if variant == asRelease070 && slices.Contains(crashes, e.Line) {
		return "unknown"
	}
	d := logline.DefaultDetector
	return cmp.Or(d.OfStream(e.Stream), d.OfMetadata(e.Metadata), d.OfLine([]byte(e.Line)).String())
}

// sending records the levels that a push gives to its lines.
func (o *oracle) sending(lines []*line, variant string) {
	if !o.cfg.Levels {
		return
	}
	for _, l := range lines {
		if level := detectLevel(&l.Entry, variant); !slices.Contains(l.levels, level) {
			l.levels, l.level = append(l.levels, level), level
		}
	}
}

// v13From returns the first timestamp of schema v13.
func (c *Config) v13From() int64 {
	for _, p := range c.periods() {
		if p.schema() == schemaV13 {
			return p.From.UnixNano()
		}
	}
	return math.MaxInt64
}

// entriesOf returns lines as a query of one tenant, or of several tenants, sees them.
func (o *oracle) entriesOf(lines []*line, viewer string, query syntax.Expr) []refeval.Entry {
	entries := make([]refeval.Entry, len(lines))
	for i, l := range lines {
		e := l.Entry
		if seesSeveral(viewer) {
			e.Stream = labels.NewBuilder(l.Stream).Set(tenantLabel, l.tenant).Labels()
		}
		if l.level != "" {
			e.Metadata = append([]pkgmodel.Pair{{Name: logline.DetectedLevel, Value: l.level}}, e.Metadata...)
		}
		entries[i] = e
	}
	return refeval.Levels{V13From: o.cfg.v13From()}.Seen(entries, query)
}

// dependsOnCopy reports whether the answer to a query may depend on which copy the store has kept of a line that was
// pushed with two levels. Either is right.
func (o *oracle) dependsOnCopy(lines []*line, query syntax.Expr) bool {
	named, v13From := refeval.NamesLevel(query), o.cfg.v13From()
	return slices.ContainsFunc(lines, func(l *line) bool {
		splitsSeries := l.Timestamp >= v13From && !isCount(query)
		return len(l.levels) > 1 && (named || splitsSeries)
	})
}

// isCount reports whether a query adds up lines or bytes by some labels. Its answer has no ties and no rounding.
func isCount(query syntax.Expr) bool {
	sum, ok := query.(*syntax.VectorAggregation)
	if !ok || sum.Op != syntax.OpSum || (sum.Grouping != nil && sum.Grouping.Without) {
		return false
	}
	counted, ok := sum.Expr.(*syntax.RangeAggregation)
	return ok && (counted.Op == syntax.OpCountOverTime || counted.Op == syntax.OpBytesOverTime)
}
