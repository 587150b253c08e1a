package pipeline

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/syntax"
)

// A comparison of numbers rules out blocks by their bounds, as other label filters do by Bloom filters. The argument of
// field_guard.go applies: the label has its value from the stream, from metadata, or from one of the parsers before the
// filter. If the first two lack the name, and the comparison refuses the bounds of each parser, no entry passes.

// boundsGuard reports whether a filter drops all entries of a block of a stream.
type boundsGuard func(stream labels.Labels, b *skipindex.Block) bool

// boundsGuards returns the guards of the label filters that follow no other parser than json and logfmt, and no stage
// that writes the line or makes labels of other labels.
func boundsGuards(stages []syntax.Stage) (guards []boundsGuard) {
	var parsers []syntax.Stage
	for _, st := range stages {
		switch st := st.(type) {
		case *syntax.JSONParser, *syntax.LogfmtParser:
			parsers = append(parsers, st)
		case *syntax.LabelFilterStage:
			if g := boundsGuardOf(st.Filter, parsers); g != nil && len(guards) < maxGuards {
				guards = append(guards, g)
			}
		default:
			if !syntax.IsLineFilter(st) && !syntax.SelectsLabels(st) {
				return guards
			}
		}
	}
	return guards
}

// boundsGuardOf returns nil if bounds say nothing about a filter.
func boundsGuardOf(f syntax.LabelFilter, parsers []syntax.Stage) boundsGuard {
	switch f := f.(type) {
	case *syntax.NumberFilter:
		return comparisonGuard(f, parsers)
	case *syntax.AndFilter:
		left, right := boundsGuardOf(f.Left, parsers), boundsGuardOf(f.Right, parsers)
		if left == nil {
			return right
		}
		if right == nil {
			return left
		}
		return func(stream labels.Labels, b *skipindex.Block) bool { return left(stream, b) || right(stream, b) }
	case *syntax.OrFilter:
		if left, right := boundsGuardOf(f.Left, parsers), boundsGuardOf(f.Right, parsers); left != nil && right != nil {
			return func(stream labels.Labels, b *skipindex.Block) bool { return left(stream, b) && right(stream, b) }
		}
	}
	return nil
}

func comparisonGuard(f *syntax.NumberFilter, parsers []syntax.Stage) boundsGuard {
	if hasOtherSources(f.Name) {
		return nil
	}
	var fields []*storedField
	for _, st := range parsers {
		if named := syntax.ExtractionsOf(st); len(named) == 0 || extracts(named, f.Name) {
			fields = append(fields, storedFieldOf(st, f.Name))
		}
	}
	// Only a field shows that a block is described. A block that is not seems to have no metadata.
	if len(fields) == 0 || slices.Contains(fields, nil) {
		return nil
	}

	isName := func(name string) bool { return name == f.Name }
	return func(stream labels.Labels, b *skipindex.Block) bool {
		for _, field := range fields {
			if !field.refuses(f, b) {
				return false
			}
		}
		return !stream.Has(f.Name) && !b.MayHaveMetadata(isName, nil)
	}
}

// refuses reports whether a comparison keeps none of the values that the field has in a block.
func (want *storedField) refuses(f *syntax.NumberFilter, b *skipindex.Block) bool {
	bounds, presence := want.bounds(b)
	r, ok := rangeOf(&bounds, f.Conversion)
	_, none := r.judge(f)
	return presence == skipindex.Absent || ok && none
}

// BoundsParts are the parts of a skip index that OutOfBounds and Summarize read. The columns have the names of
// metadata.
const BoundsParts = skipindex.FieldCatalogue | skipindex.Columns

// ComparesFields reports whether OutOfBounds may rule out a block.
func (p *Pipeline) ComparesFields() bool { return len(p.boundsGuards) > 0 }

// OutOfBounds reports whether the bounds of a block's fields show that a comparison drops all its entries.
func (p *Pipeline) OutOfBounds(stream labels.Labels, b *skipindex.Block) bool {
	return slices.ContainsFunc(p.boundsGuards, func(refuses boundsGuard) bool { return refuses(stream, b) })
}
