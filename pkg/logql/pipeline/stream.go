package pipeline

import (
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/truncate"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Stream is a pipeline bound to the labels of one stream. It is not safe for concurrent use; its scratch memory is
// reused for each entry.
type Stream struct {
	lineState
	p      *Pipeline
	stream labels.Labels
	stages []boundStage
	// unwrap returns the value of the line; nil if no label is unwrapped.
	unwrap func() (float64, bool)
	// groups are the labels of a by clause; nil if results hold all labels.
	groups []*slot
	// outerGroups are the labels of the by clause of BuildIdentified.
	outerGroups []*slot
	results     resultCache
	// plain is set if the labels of entries differ from the stream's only by metadata.
	plain bool
	// selected is set if the next entry has passed the leading filters already.
	selected bool
	// levels is nil if each entry has its stored level.
	levels *streamLevels
	// stored is the line of the current entry before any stage.
	stored []byte
}

func newStream(p *Pipeline, stream labels.Labels) *Stream {
	s := &Stream{p: p, stream: stream, plain: p.Trivial()}
	s.byName = make(map[string]*slot, stream.Len()+8)
	s.results = newResultCache()
	s.seq = 1
	if p.levels != nil {
		s.levels = p.levels.forStream(stream)
	}
	stream.Range(func(l labels.Label) {
		sl := s.pin(l.Name)
		sl.inBase, sl.base = true, l.Value
	})
	if p.grouped {
		s.groups = make([]*slot, 0, len(p.groupBy))
		for _, name := range p.groupBy {
			s.groups = append(s.groups, s.pin(name))
		}
		s.closed = p.closed()
	}
	if p.identified {
		for _, name := range p.outerBy {
			s.outerGroups = append(s.outerGroups, s.pin(name))
		}
	}
	for _, name := range p.exclude {
		s.pin(name).excluded = true
	}
	for i := range p.guards {
		if g := &p.guards[i]; g.texts != nil {
			s.stages = append(s.stages, g.stage(s))
		}
	}
	for _, st := range p.stages {
		s.stages = append(s.stages, st(s))
	}
	if p.unwrap != nil {
		s.unwrap = p.unwrap.bind(s)
	}
	return s
}

// closed reports whether labels that neither the grouping nor a stage names cannot matter.
func (p *Pipeline) closed() bool {
	return !slices.ContainsFunc(p.written, func(st syntax.Stage) bool {
		_, extracts := st.(*syntax.Extract)
		return !extracts && !syntax.IsLineOrLabelFilter(st)
	})
}

// After says that Select has returned the next entry, which spares that entry the leading filters. Any other entry
// meets them here, so a caller cannot leave them out by mistake.
func (s *Stream) After(Selected) *Stream {
	s.selected = true
	return s
}

// passesLeading runs the leading filters on the next entry, unless Select has done that.
func (s *Stream) passesLeading(line []byte, meta []model.Pair) bool {
	selected := s.selected
	s.selected = false
	return selected || s.p.MatchLine(s.cpu, line, meta...)
}

// Process runs all stages on one entry. The returned line is valid until the next call
// (it is line itself unless a stage changed it). Results whose labels were set in the same order are the same pointer
// for as long as the Stream lives (within a bounded cache), so that its address can be a key of a fast path.
func (s *Stream) Process(ts int64, line []byte, meta []model.Pair) (out []byte, res *Result, ok bool) {
	if s.plain && len(meta) == 0 && s.results.last != nil && len(s.results.lastKey) == 0 && s.groups == nil {
		if !s.passesLeading(line, meta) {
			return nil, nil, false
		}
		return line, s.results.last, true
	}
	line, ok = s.run(ts, line, meta)
	if !ok {
		return nil, nil, false
	}
	res = s.result()
	s.release()
	return line, res, true
}

// Keeps reports whether the stages keep an entry. It is Process without a result.
func (s *Stream) Keeps(ts int64, line []byte, meta []model.Pair) bool {
	_, ok := s.run(ts, line, meta)
	return ok
}

// WithSlot makes the stream report its work to a slot. Once the slot's query has ended, results are wrong.
func (s *Stream) WithSlot(cpu *cpupool.Slot) *Stream {
	s.cpu = cpu
	return s
}

// stageCost is the cost of a stage, apart from the bytes that it reads.
const stageCost = 32

func (s *Stream) run(ts int64, line []byte, meta []model.Pair) ([]byte, bool) {
	if !s.passesLeading(line, meta) {
		return nil, false
	}
	if s.levels != nil {
		meta = s.levels.apply(ts, line, meta)
	}
	s.begin(ts, meta)
	s.stored = line
	for _, st := range s.stages {
		if !s.cpu.Work(stageCost + len(line) + s.templates.Made()) {
			return nil, false
		}
		var ok bool
		if line, ok = st(line); !ok {
			return nil, false
		}
	}
	return line, true
}

// Sample is Process for pipelines of BuildSample: it also returns the sample's value (1 without unwrap; the line's
// length for bytes_over_time and bytes_rate). err is the pipeline error that makes a metric query fail with status 400
// unless the query filters on __error__; it is always an *Error.
func (s *Stream) Sample(ts int64, line []byte, meta []model.Pair) (value float64, res *Result, ok bool, err error) {
	if value, ok = s.sample(ts, line, meta); !ok {
		return 0, nil, false, nil
	}
	res = s.result()
	if s.failed() {
		err = s.failure(res.Labels)
	}
	s.release()
	return value, res, true, err
}

// SampleKey is Sample for pipelines that are Grouped: in place of a Result it returns a key that is equal for entries
// of equal labels, whatever their streams. Pipeline.GroupLabels makes labels of it. The key is valid until the next
// call.
func (s *Stream) SampleKey(ts int64, line []byte, meta []model.Pair) (value float64, key []byte, ok bool, err error) {
	if value, ok = s.sample(ts, line, meta); !ok {
		return 0, nil, false, nil
	}
	s.results.key = s.results.key[:0]
	s.appendKey(s.groups)
	key = s.results.key
	if s.failed() {
		err = s.failure(s.p.GroupLabels(&labels.ScratchBuilder{}, key))
	}
	s.release()
	return value, key, true, err
}

// sample runs the stages and returns the value of the entry.
func (s *Stream) sample(ts int64, line []byte, meta []model.Pair) (value float64, ok bool) {
	line, ok = s.run(ts, line, meta)
	if !ok {
		return 0, false
	}
	value = 1
	if s.p.bytes {
		value = float64(len(line))
	}
	if s.unwrap != nil {
		return s.unwrap()
	}
	return value, true
}

// failed reports whether the entry has an error that the query does not handle. It does by grouping by it, and by a
// filter on errors that kept the entry.
func (s *Stream) failed() bool { return s.err != "" && !s.p.byError && !s.seen }

func (s *Stream) failure(series labels.Labels) *Error {
	return &Error{Kind: strings.Clone(s.err), Details: s.details, Series: series}
}

// Error is an error that a stage left in an entry of a metric query.
type Error struct {
	// Kind is the value of __error__, such as JSONParserErr.
	Kind    string
	Details string
	Series  labels.Labels
}

// Error returns what could not be read, which an aggregated series does not show, and how to avoid the error.
func (e *Error) Error() string {
	series := labels.NewBuilder(e.Series).Del(errorLabel, errorDetailsLabel).Labels()
	return fmt.Sprintf(beforeKind+"%s"+beforeSeries+"%s': %s. Use a label filter to intentionally skip this error "+
		"(e.g. | __error__!=\"%s\"), or match empty errors to skip all of them (e.g. | __error__=\"\"). "+
		"The label filter can also be specified after unwrap (e.g. | unwrap latency | __error__=\"\").",
		e.Kind, truncate.Short(series.String()), strings.TrimSuffix(e.Details, "."), e.Kind)
}
