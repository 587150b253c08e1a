package detected

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/bytesize"
	"logstore/internal/membudget"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/querier"
)

// Field is a field that some lines of a query have.
type Field struct {
	Label       string `json:"label"`
	Type        string `json:"type"`
	Cardinality int    `json:"cardinality"`
	// Parsers name what finds the field in the line; null means structured metadata.
	Parsers []string `json:"parsers"`
	// JSONPath leads to the field in a JSON line.
	JSONPath []string `json:"jsonPath,omitempty"`
}

// seenField gathers what was seen of one field.
type seenField struct {
	values   map[string]struct{}
	parsers  []string
	jsonPath []string
	kind     string
	// older is set if none of the newest lines has the field.
	older bool
}

// fieldSet gathers fields over lines.
type fieldSet struct {
	fields       map[string]*seenField
	json, logfmt *pipeline.Pipeline
	// take takes the memory of names and values.
	take func(bytes int64) error
	// asSearch is Options.AsSearch.
	asSearch bool
}

func newFieldSet(ctx context.Context) (*fieldSet, error) {
	json, err := pipeline.Build([]syntax.Stage{&syntax.JSONParser{}})
	if err != nil {
		return nil, err
	}
	logfmt, err := pipeline.Build([]syntax.Stage{&syntax.LogfmtParser{}})
	take := func(bytes int64) error { return membudget.TakeInTurn(ctx, bytes) }
	return &fieldSet{fields: map[string]*seenField{}, json: json, logfmt: logfmt, take: take}, err
}

// fieldBytes is about what a field takes besides its name, and valueBytes a value besides its text.
const (
	fieldBytes = 256
	valueBytes = 48
)

// add records a value of a field, whose type is that of the last value.
func (f *fieldSet) add(name, value, parser string, path []string) error {
	if isErrorName(name) {
		return nil
	}
	d := f.fields[name]
	if d == nil {
		if err := f.take(int64(len(name)) + fieldBytes + 16*int64(len(path))); err != nil {
			return err
		}
		d = &seenField{values: map[string]struct{}{}}
		f.fields[name] = d
	}
	if parser != "" && !slices.Contains(d.parsers, parser) {
		d.parsers = append(d.parsers, parser)
	}
	if len(d.jsonPath) == 0 {
		d.jsonPath = path
	}
	d.older = false
	d.kind = typeNames[pipeline.KindOf(value)]
	if _, known := d.values[value]; known {
		return nil
	}
	d.values[value] = struct{}{}
	return f.take(int64(len(value)) + valueBytes)
}

// maxPathKeys bounds the keys in all paths of a line: a deeply nested object has as many as the square of its depth.
// What lies behind it is named without a path.
const maxPathKeys = 1 << 16

// paths gathers the keys that lead to each value of a JSON object, by the names that the json parser gives them.
type paths struct {
	byName map[string][]string
	// left is how many more keys there may be.
	left int
}

// PathsOf returns the paths of a line, nil if it is no JSON object.
func PathsOf(line string) map[string][]string {
	var object map[string]any
	if json.NewDecoder(strings.NewReader(line)).Decode(&object) != nil || object == nil {
		return nil
	}
	p := paths{byName: map[string][]string{}, left: maxPathKeys}
	p.add(object, "", nil)
	return p.byName
}

// parse reads a line with one parser alone; ok is false if it is not of its kind.
func parse(s *pipeline.Stream, line string) (found labels.Labels, ok bool) {
	_, res, _ := s.Process(0, []byte(line), nil)
	if res == nil {
		return labels.EmptyLabels(), false
	}
	return res.Parsed, !res.Parsed.Has("__error__")
}

// stream finds the fields of the entries of a stream: the metadata, what stands in the lines as the query left them,
// and what the query's own stages found. Clients build stages of their own from the answer, so each field names the
// parser that reads such lines, json for objects and logfmt for all others, and is called as that parser will call it.
func (f *fieldSet) stream(ctx context.Context, s *engine.LogStream) error {
	if f.asSearch {
		return f.streamAsSearch(ctx, s)
	}
	asJSON, asLogfmt := f.json.ForStream(s.Labels), f.logfmt.ForStream(s.Labels)
	for i := range s.Entries {
		if err := ctx.Err(); err != nil {
			return err
		}
		var failed error
		add := func(l labels.Label, parser string, path []string) {
			if failed == nil {
				failed = f.add(l.Name, l.Value, parser, path)
			}
		}
		e := &s.Entries[i]
		e.Metadata.Range(func(l labels.Label) { add(l, "", nil) })
		var found labels.Labels
		var paths map[string][]string
		name, isObject := "json", false
		if strings.HasPrefix(strings.TrimSpace(e.Line), "{") {
			found, isObject = parse(asJSON, e.Line)
			paths = PathsOf(e.Line)
		}
		if !isObject && paths == nil {
			name = "logfmt"
			found, _ = parse(asLogfmt, e.Line)
		}
		found.Range(func(l labels.Label) {
			path := paths[l.Name]
			if path == nil {
				path = paths[strings.TrimSuffix(l.Name, "_extracted")]
			}
			add(l, name, path)
		})
		e.Parsed.Range(func(l labels.Label) { add(l, name, nil) })
		if failed != nil {
			return failed
		}
	}
	return nil
}

// add adds the values of an object, to which the path leads, and then those of the objects in it. The path is changed
// behind its end.
func (p *paths) add(object map[string]any, prefix string, path []string) {
	keys := slices.Sorted(maps.Keys(object))
	for _, key := range slices.Backward(keys) {
		if _, nested := object[key].(map[string]any); !nested && p.take(len(path)+1, prefix) {
			p.byName[prefix+pipeline.Sanitize(key, prefix == "")] = append(slices.Clone(path), key)
		}
	}
	for _, key := range slices.Backward(keys) {
		if inner, nested := object[key].(map[string]any); nested && p.take(1, prefix) {
			p.add(inner, prefix+pipeline.Sanitize(key, prefix == "")+"_", append(path, key))
		}
	}
}

// take reports whether there may be so many more keys, and a name that begins with the prefix.
func (p *paths) take(keys int, prefix string) bool {
	p.left -= keys + len(prefix)/16
	return p.left >= 0
}

// detect runs the log query of p and gathers the fields of its lines. If opts asks for the catalogue and the time range
// may have further lines, it also applies the widening, which may be nil.
func (f Finder) detect(ctx context.Context, p engine.LogRequest, more widening, opts Options) (*fieldSet, error) {
	if _, ok := p.Expr.(*syntax.LogQuery); !ok {
		return nil, querier.LimitError("only log selector is supported")
	}
	whole := opts.Catalogue && more != nil
	p.Categorize = true
	ctx, _, leave := f.Memory.Enter(ctx)
	defer leave()
	res, err := f.Querier.Query(ctx, p)
	if err != nil {
		return nil, err
	}
	querier.PassOn(ctx, res.Warnings)
	streams, _ := res.Value.(engine.Streams)
	set, err := newFieldSet(ctx)
	if err != nil {
		return nil, err
	}
	set.asSearch = opts.AsSearch
	lines := 0
	for i := range streams {
		lines += len(streams[i].Entries)
	}
	if whole && lines == p.Limit {
		f.widen(ctx, p.Query, set, more) // The newest lines come last, and so decide the types.
	}
	for i := range streams {
		if err := set.stream(ctx, &streams[i]); err != nil {
			return nil, err
		}
	}
	return set, completeness.Refusal(ctx)
}

// Fields returns the fields of the newest p.Limit lines, at most limit of them. With opts.Catalogue, the fields of
// the other lines in the time range follow as far as the limit allows.
// A sample takes the place of the catalogue for a query that filters or rewrites lines.
func (f Finder) Fields(ctx context.Context, p engine.LogRequest, limit int, opts Options) ([]Field, error) {
	more := (*fieldSet).addSample
	if keepsFields(p.Expr) {
		more = nil
	}
	set, err := f.detect(ctx, p, more, opts)
	if err != nil {
		return nil, err
	}
	fields := make([]Field, 0, len(set.fields))
	for name, d := range set.fields {
		fields = append(fields, Field{Label: name, Type: d.kind, Cardinality: len(d.values), Parsers: d.parsers, JSONPath: d.jsonPath})
	}
	slices.SortFunc(fields, byLabel)
	others, arrays := f.catalogue(ctx, p.Query, opts)
	if opts.AsSearch {
		spell(others)
	}
	if opts.Arrays {
		others = append(others, arrays...)
	}
	fields = append(fields, slices.DeleteFunc(others, func(other Field) bool { return set.fields[other.Label] != nil })...)
	return slices.SortedFunc(slices.Values(fields[:min(limit, len(fields))]), byLabel), nil
}

// FieldValues returns the values of one field within the newest p.Limit lines, at most limit of them. Sizes are
// written in one way. With opts.Catalogue, it adds the values in a sample of the time range, or all levels, and looks for
// lines with the field if none of the newest lines has it.
func (f Finder) FieldValues(
	ctx context.Context, p engine.LogRequest, name string, limit int, opts Options,
) ([]string, error) {
	more := (*fieldSet).addSample
	if name == levelField {
		more = (*fieldSet).addLevels
	}
	set, err := f.detect(ctx, p, more, opts)
	if err != nil {
		return nil, err
	}
	d := set.fields[name]
	if d == nil || d.older { // A sample has only a few of the lines with a rare field.
		searched, err := f.detectField(ctx, p, name, opts)
		d = cmp.Or(d, searched)
		if err != nil || d == nil {
			return nil, err
		}
		if searched != nil {
			maps.Copy(d.values, searched.values)
		}
	}
	seen := map[string]struct{}{}
	for v := range d.values {
		if n, ok := pipeline.SizeWithUnit(v); ok && d.kind == "bytes" && !opts.AsSearch {
			v = bytesize.Short(n)
		}
		seen[v] = struct{}{}
	}
	values := slices.Sorted(maps.Keys(seen))
	return values[:min(limit, len(values))], nil
}

// isErrorName reports whether a label is one of those that stages set after an error.
func isErrorName(name string) bool { return strings.HasPrefix(name, "__error") }
