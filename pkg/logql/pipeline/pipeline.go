package pipeline

import (
	"fmt"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/linematch"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/logql/templatefunc"
)

// Pipeline is a compiled list of stages. It is immutable and safe for concurrent use.
type Pipeline struct {
	// leading are the line filters over the stored line.
	leading filterSet
	// stages run in Process, in this order.
	stages []stage
	// searches is nil if no search reads the stored line. searchedNames are the names in all searches and extractions.
	searches      *searches
	searchedNames []searchexpr.Name

	sample  bool
	bytes   bool
	unwrap  *unwrap
	groupBy []string // sorted, each name once
	grouped bool
	exclude []string
	// byError is set if results are grouped by the error label, so that errors are a part of the answer.
	byError bool
	// allErrors is set if parsers must find the errors that they would find without a grouping.
	allErrors bool
	// identified is set by BuildIdentified and BuildIdentifiedBy. outerBy then has the labels of the vector aggregation,
	// sorted and each name once.
	identified bool
	outerBy    []string
	// unique is the label whose value has a part of the ID to itself (BuildIdentifiedBy), or empty.
	unique string
	// stopsInValidJSON is set if some parser has that hint.
	stopsInValidJSON bool

	// texts and guards are the predicates on blocks.
	texts   []skipindex.Predicate
	guards  []labelGuard
	filters skipindex.Parts
	// boundsGuards rule out blocks by the bounds of their fields.
	boundsGuards []boundsGuard
	// shape says which columns can answer the pipeline.
	shape shape
	// levels is nil if each entry has its stored level, or if no level matters. detects is set if some entries get a
	// level that is not stored, and levelsFromLines if skip indexes do not have it.
	levels          *Levels
	detects         bool
	levelsFromLines bool
	// regexps are the regular expressions of templates, which are known only when a template runs.
	regexps *templatefunc.RegexpCache

	// written are the stages in the order in which they run, and hints what they need; Columnar compiles them anew.
	written []syntax.Stage
	hints   hints
}

// stage is a compiled stage, which resolves its labels in a Stream.
type stage func(s *Stream) boundStage

// boundStage is a stage of one Stream. It returns the line for the stages after it, and whether the entry is kept.
type boundStage func(line []byte) ([]byte, bool)

// Build compiles the stages of a log query. The pipeline keeps all labels.
func Build(stages []syntax.Stage) (*Pipeline, error) {
	p := &Pipeline{regexps: &templatefunc.RegexpCache{}}
	if err := p.compile(stages, needs{all: true}, nil); err != nil {
		return nil, err
	}
	return p, nil
}

// BuildSample compiles the query of a range aggregation, its unwrap and the filters after it. groupBy is the innermost
// grouping that decides which labels the result needs (nil: all of them): parsers extract only what is still needed.
// With a by clause the results hold the grouping labels only, so it must be one whose series may be merged before the
// range is aggregated: that of the range aggregation itself, or of a sum around a count, a rate, bytes or a sum.
func BuildSample(agg *syntax.RangeAggregation, groupBy *syntax.Grouping) (*Pipeline, error) {
	return compileSample(agg, groupBy, false)
}

// BuildMerged is BuildSample for a grouping that the query does not have at this place: the optimizer has moved it
// there. So parsers do not stop early, and the same lines have errors as without the grouping. It must not name the
// labels of errors.
func BuildMerged(agg *syntax.RangeAggregation, groupBy *syntax.Grouping) (*Pipeline, error) {
	return compileSample(agg, groupBy, true)
}

func compileSample(agg *syntax.RangeAggregation, groupBy *syntax.Grouping, allErrors bool) (*Pipeline, error) {
	p := &Pipeline{sample: true, bytes: agg.Properties().LineLength, regexps: &templatefunc.RegexpCache{}}
	p.allErrors = allErrors
	var stages []syntax.Stage
	if agg.Query != nil {
		stages = agg.Query.Stages
	}
	stages = dropLineWriters(stages, p.bytes, asksForErrors(stages, agg.Unwrap, groupBy))
	final := needs{all: true}
	switch {
	case groupBy == nil:
	case groupBy.Without:
		p.exclude = groupBy.Labels
	default:
		p.grouped, p.groupBy = true, slices.Compact(slices.Sorted(slices.Values(groupBy.Labels)))
		final = needs{names: groupBy.Labels}
		p.byError = slices.Contains(groupBy.Labels, errorLabel)
	}
	if agg.Unwrap != nil {
		u, err := newUnwrap(agg.Unwrap)
		if err != nil {
			return nil, err
		}
		p.unwrap = u
		if !p.grouped {
			p.exclude = append([]string{agg.Unwrap.Label}, p.exclude...)
		}
		final = final.with(agg.Unwrap.Label)
		for _, f := range agg.Unwrap.Filters {
			final = final.with(filterNames(f)...)
		}
	}
	if err := p.compile(stages, final, agg.Unwrap); err != nil {
		return nil, err
	}
	return p, nil
}

// maxStages bounds the stages of a pipeline: what a parser extracts depends on all that follow it.
const maxStages = 1000

// compile fills in the leading filters and the stages. final is what the result and the unwrap need.
func (p *Pipeline) compile(stages []syntax.Stage, final needs, unwrap *syntax.Unwrap) error {
	if len(stages) > maxStages {
		return fmt.Errorf("the pipeline has %d stages, but only %d are allowed", len(stages), maxStages)
	}
	stages = hoist(Effective(stages))
	hints, err := p.newHints(stages, final, unwrap)
	if err != nil {
		return err
	}
	p.written, p.hints = stages, hints
	original := true
	for i, st := range stages {
		f, isFilter := st.(*syntax.LineFilter)
		if isFilter && original {
			if err := p.leading.add(f); err != nil {
				return err
			}
			continue
		}
		if search, ok := st.(*syntax.Search); ok && original {
			if err := p.addSearch(search); err != nil {
				return err
			}
			continue
		}
		// If the query needs no label and no stage has run, there is neither a label nor an error to drop.
		if _, drops := st.(*syntax.Drop); drops && p.stages == nil && hints.needsNoLabel() && !namedLabelsSwitch.Off() {
			continue
		}
		var h parserHints
		if _, isLabelFormat := st.(*syntax.LabelFormat); isLabelFormat || syntax.Parses(st) {
			h = hints.forStage(i)
			h.stopsInValidJSON = original && hints.knowsLabels() && readsAllOfJSON(st)
			p.stopsInValidJSON = p.stopsInValidJSON || h.stopsInValidJSON
		}
		c, err := compileStage(st, h)
		if err != nil {
			return err
		}
		if c == nil {
			continue
		}
		original = original && !syntax.WritesLine(st)
		p.stages = append(p.stages, c)
	}
	p.leading.plan()
	p.texts, p.guards = p.leading.textPredicates(), labelGuards(stages)
	p.filters = p.filterParts() | p.searches.parts()
	p.boundsGuards = boundsGuards(stages)
	p.searchedNames = namesSearchedBy(stages)
	// Columns run the stages once for all entries with equal values, which is wrong if the sample is an entry's time.
	if !unwrap.IsTimestamp() {
		p.shape = p.columnShape()
	}
	return nil
}

// compileStage returns nil for a stage that has nothing to do.
func compileStage(st syntax.Stage, h parserHints) (stage, error) {
	switch st := st.(type) {
	case *syntax.LineFilter:
		m, err := linematch.NewFilter(st)
		if err != nil {
			return nil, err
		}
		return func(s *Stream) boundStage {
			return func(line []byte) ([]byte, bool) { return line, m.Keeps(s.cpu, line) }
		}, nil
	case *syntax.LabelFilterStage:
		holds, err := newCondition(st.Filter)
		if err != nil {
			return nil, err
		}
		return func(s *Stream) boundStage {
			holds := holds(s)
			return func(line []byte) ([]byte, bool) { return line, holds() }
		}, nil
	case *syntax.Search:
		c, err := newClause(st)
		return searchStage(c, nil), err
	case *syntax.LabelSearch:
		c, err := newClause(&syntax.Search{Search: st.Search})
		return labelSearchStage(st, c), err
	case *syntax.Extract:
		return extractStage(st, nil), nil
	case *syntax.JSONParser:
		if slices.ContainsFunc(st.Extractions, MakesList) {
			return newJSONLists(st, h)
		}
		if len(st.Extractions) > 0 {
			return newJSONExpressions(st, h)
		}
		return newJSONParser(h), nil
	case *syntax.LogfmtParser:
		return newLogfmtParser(st, h)
	case *syntax.RegexpParser:
		return newRegexpParser(st, h)
	case *syntax.PatternParser:
		return newPatternParser(st, h)
	case *syntax.UnpackParser:
		return newUnpackParser(h), nil
	case *syntax.LineFormat:
		return newLineFormat(st)
	case *syntax.LabelFormat:
		return newLabelFormat(st, h)
	case *syntax.Decolorize:
		return decolorize, nil
	case *syntax.Drop:
		return drop(st.Items), nil
	case *syntax.Keep:
		return keep(st.Items), nil
	}
	return nil, fmt.Errorf("unknown stage %T", st)
}

// ValueIsLength reports whether a sample's value is the length of the line: bytes_over_time and bytes_rate.
func (p *Pipeline) ValueIsLength() bool { return p.bytes }

// Trivial reports whether no stage follows the leading filters, so that the result of an entry depends on the stream
// and its metadata only.
func (p *Pipeline) Trivial() bool { return len(p.stages) == 0 && p.unwrap == nil && !p.detects }

// FiltersLines reports whether there are line filters over the stored line.
func (p *Pipeline) FiltersLines() bool { return len(p.leading.filters)+len(p.leading.entries) > 0 }

// Grouped reports whether results hold the labels of a by clause and nothing else.
func (p *Pipeline) Grouped() bool { return p.grouped }

// ForStream binds the pipeline.
func (p *Pipeline) ForStream(stream labels.Labels) *Stream { return newStream(p, stream) }
