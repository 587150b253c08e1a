package refeval

import (
	"cmp"
	"slices"
	"strings"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Levels describes a store in which Loki would lack structured metadata for some entries.
type Levels struct {
	// V13From is the first timestamp of schema v13.
	V13From int64
	// Disallowed is set for allow_structured_metadata: false.
	Disallowed bool
	// Detector is nil for discover_log_levels: false.
	Detector *logline.Detector
}

// Seen returns the entries with the levels that a query sees.
func (l Levels) Seen(entries []Entry, query syntax.Expr) []Entry {
	named := NamesLevel(query)
	isLevel := func(p model.Pair) bool { return p.Name == logline.DetectedLevel }
	entries = slices.Clone(entries)
	for i := range entries {
		e := &entries[i]
		old := e.Timestamp < l.V13From
		switch {
		case !named && (old || l.Disallowed):
			e.Metadata = slices.DeleteFunc(slices.Clone(e.Metadata), isLevel)
		case named && old && l.Detector != nil && !slices.ContainsFunc(e.Metadata, isLevel):
			d := l.Detector
			level := cmp.Or(d.OfStream(e.Stream), d.OfMetadata(e.Metadata), d.OfLine([]byte(e.Line)).String())
			e.Metadata = append(slices.Clone(e.Metadata), model.Pair{Name: logline.DetectedLevel, Value: level})
		}
	}
	return entries
}

// NamesLevel reports whether a query reads detected_level, or groups or matches by it.
func NamesLevel(query syntax.Expr) bool {
	var read []string
	by := func(g *syntax.Grouping) {
		if g != nil && !g.Without {
			read = append(read, g.Labels...)
		}
	}
	syntax.Walk(query, func(e syntax.Expr) {
		switch e := e.(type) {
		case *syntax.LogQuery:
			read = append(read, readByStages(e.Stages)...)
		case *syntax.RangeAggregation:
			by(e.Grouping)
			if e.Unwrap != nil {
				read = append(read, e.Unwrap.Label)
				for _, f := range e.Unwrap.Filters {
					read = append(read, f.String())
				}
			}
		case *syntax.VectorAggregation:
			by(e.Grouping)
		case *syntax.BinaryExpr:
			if m := e.Matching; m != nil {
				by(&syntax.Grouping{Without: !m.On, Labels: m.Labels})
				read = append(read, m.Include...)
			}
		case *syntax.LabelReplace:
			read = append(read, e.Src)
		case *syntax.Call:
			if e.Func == "label_join" {
				read = append(read, e.Strings[2:]...)
			}
		}
	})
	return strings.Contains(strings.Join(read, " "), logline.DetectedLevel)
}

// readByStages returns texts that have the names of the labels which stages read.
func readByStages(stages []syntax.Stage) (read []string) {
	for _, s := range stages {
		switch s := s.(type) {
		case *syntax.LabelFilterStage, *syntax.LineFormat, *syntax.Keep:
			read = append(read, s.String())
		case *syntax.Search:
			read = append(read, logline.DetectedLevel)
		case *syntax.LabelFormat:
			for _, op := range s.Ops {
				read = append(read, op.Value)
			}
		}
	}
	return read
}

// AboutLevels returns a Random whose queries often name detected_level. Some of its lines have such a field.
func (r Random) AboutLevels() Random {
	r.names = []string{"level", "n", logline.DetectedLevel, logline.DetectedLevel, r.of(allNames...)}
	return r
}

// StoreLevels gives no entries, some entries or all entries a stored level, as the stores of different times do.
func (r Random) StoreLevels(entries []Entry) {
	from, to := r.IntN(len(entries)), r.IntN(len(entries))
	if r.IntN(3) == 0 {
		from, to = 0, len(entries)
	}
	for i := from; i < to; i++ {
		level := model.Pair{Name: logline.DetectedLevel, Value: r.value(logline.DetectedLevel)}
		entries[i].Metadata = append([]model.Pair{level}, entries[i].Metadata...)
	}
}
