package engine

import (
	"context"
	"maps"
	"slices"
	"strings"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
)

// ColumnCheck has the parts of a query, by PartOf, that stored or cached columns would answer without their line
// filters. It rests on the skip indexes of a sample of the chunks. No line is read for it.
type ColumnCheck map[uint64]FieldValue

// Type implements Value.
func (ColumnCheck) Type() string { return "column check" }

// FieldValue is a field with a column that has the text of a line filter. It is empty if there is no such field.
type FieldValue struct {
	Label string
	Text  string
	// Whole is set if the text is a whole value.
	Whole bool
}

// checkedChunks is the size of the sample.
const checkedChunks = 16

// FiltersLinesAndParses reports whether a part has a line filter, and a parser whose fields skip indexes store.
func FiltersLinesAndParses(part *syntax.LogQuery) bool {
	return slices.ContainsFunc(part.Stages, filtersByText) && len(storedParsers(part)) > 0
}

// filtersByText leaves out searches, which syntax.IsLineFilter counts: only the texts of a filter can be looked for.
func filtersByText(st syntax.Stage) bool {
	_, ok := st.(*syntax.LineFilter)
	return ok
}

// storedParsers returns the parsers of a part whose fields skip indexes store, and whether each yields all fields.
func storedParsers(part *syntax.LogQuery) map[skipindex.Parser]bool {
	parsers := map[skipindex.Parser]bool{}
	for _, st := range part.Stages {
		switch st := st.(type) {
		case *syntax.JSONParser:
			parsers[skipindex.JSON] = len(st.Extractions) == 0
		case *syntax.LogfmtParser:
			parsers[skipindex.Logfmt] = len(st.Extractions) == 0
		}
	}
	return parsers
}

// runColumnCheck plans a metric query as if it were to be evaluated, and returns its ColumnCheck.
func (q *query) runColumnCheck(ctx context.Context, expr syntax.SampleExpr, req *ColumnCheckRequest) (Value, error) {
	e, err := q.newEvaluation(expr, &MetricRequest{Query: req.Query, Step: req.Step, Instant: req.Instant})
	if err != nil {
		return nil, err
	}

	out := ColumnCheck{}
	refused := map[uint64]bool{} // Several aggregations may share a part.
	for agg, plan := range e.plans {
		if q.columns == nil || e.steps.n == 0 || !FiltersLinesAndParses(agg.Query) {
			continue
		}
		if columnar := plan.pipe.Columnar(); columnar == nil || columnar.Formats {
			continue
		}
		field, ok, err := e.checkPart(ctx, plan)
		if err != nil {
			return nil, err
		}
		part := PartOf(agg.Query)
		out[part] = field
		refused[part] = refused[part] || !ok
	}

	maps.DeleteFunc(out, func(part uint64, _ FieldValue) bool { return refused[part] })
	return out, nil
}

// checkPart reports whether skip indexes answer most blocks of the sample for a plan without its line filters.
func (e *evaluation) checkPart(ctx context.Context, plan *rangePlan) (field FieldValue, ok bool, err error) {
	written := plan.agg.Query
	rest := *plan.agg
	rest.Query = &syntax.LogQuery{
		Matchers: written.Matchers,
		Stages:   slices.DeleteFunc(slices.Clone(written.Stages), filtersByText),
	}
	restPlan, err := newRangePlan(&rest, plan.pushdown, e.req.Levels)
	if err != nil {
		return field, false, err
	}
	s := e.q.newScan(ctx, restPlan, newBuckets(e.steps, rest.Range, rest.Offset))
	streams, err := s.selectStreams(ctx)
	if err != nil {
		return field, false, err
	}

	majority := 0
	for _, c := range sampleChunks(streams) {
		planned, err := s.planner.Survey(ctx, c.stream.labels, &c.Chunk)
		if err != nil {
			return field, false, err
		}
		if planned.Index == nil {
			majority--
			continue
		}

		for i := range planned.Steps {
			if planned.Steps[i].Unread() {
				majority--
			} else {
				majority++
			}
		}
		if !field.Whole && len(planned.Steps) > 0 && planned.Steps[0].Reason != blockplan.Masked {
			field.lookIn(planned.Steps[0].Described, c.stream, written)
		}
	}
	if s.fields == nil { // The rest needs no field, so it only matters that a column has the text.
		return field, field.Label != "", nil
	}
	return field, majority > 0 && s.fields.AllStored(), nil
}

type sampledChunk struct {
	blockplan.Chunk
	stream *stream
}

// sampleChunks returns evenly spaced chunks.
func sampleChunks(streams []*stream) []sampledChunk {
	var all []sampledChunk
	for _, st := range streams {
		for _, c := range st.chunks {
			all = append(all, sampledChunk{c, st})
		}
	}

	sample := make([]sampledChunk, min(len(all), checkedChunks))
	for i := range sample {
		sample[i] = all[i*len(all)/len(sample)]
	}
	return sample
}

// lookIn looks for the text of a part's first line filter in the columns of a block. A whole value is preferred.
func (v *FieldValue) lookIn(b *skipindex.Block, st *stream, part *syntax.LogQuery) {
	filter := part.Stages[slices.IndexFunc(part.Stages, filtersByText)].(*syntax.LineFilter)
	match := filter.Alternatives[0]
	if filter.Op != syntax.LineContains || len(filter.Alternatives) > 1 || match.IP || match.Text == "" {
		return
	}

	parsers := storedParsers(part)
	var names []skipindex.FieldName
	b.EachField(func(f *skipindex.Field) {
		if parsers[f.Parser] && f.Name != skipindex.Problems {
			names = append(names, skipindex.FieldName{Parser: f.Parser, Name: strings.Clone(f.Name)})
		}
	})

	var decoded column.Column
	for _, name := range names {
		f, _ := b.Field(name.Parser, name.Name)
		if v.Whole || !decoded.DecodeValues(f.Column) {
			continue
		}
		whole := slices.Contains(decoded.Values, match.Text)
		within := func(value string) bool { return strings.Contains(value, match.Text) }
		if whole || v.Label == "" && slices.ContainsFunc(decoded.Values, within) {
			*v = FieldValue{Label: pipeline.LabelOf(st.labels, name.Name), Text: match.Text, Whole: whole}
		}
	}
}
