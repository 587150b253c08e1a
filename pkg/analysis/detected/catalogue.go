package detected

import (
	"context"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/warn"
	"logstore/pkg/querier"
)

// PartialCatalogue is the warning of a list of fields that may be incomplete.
const PartialCatalogue = "the list of fields is partial: the lines have too many distinct keys, or too many lines " +
	"have not had their fields indexed yet; select fewer streams or a shorter time range"

// noCatalogue is the warning after an error. The log of queries has the error.
const noCatalogue = "only the fields of the newest lines are listed: the field catalogue for the time range could " +
	"not be read"

// arrayType is the type of a JSON array. Loki lists no arrays, since the parser makes no label of them.
const arrayType = "array"

// typeNames are Loki's names of the kinds of fields.
var typeNames = map[skipindex.FieldKind]string{
	skipindex.Int:      "int",
	skipindex.Float:    "float",
	skipindex.Boolean:  "boolean",
	skipindex.Duration: "duration",
	skipindex.ByteSize: "bytes",
	skipindex.String:   "string",
}

// keepsFields reports whether the entries of a log query have the fields of its streams: no stage drops a line, changes
// it, or removes a field.
func keepsFields(expr syntax.Expr) bool {
	query, ok := expr.(*syntax.LogQuery)
	return ok && !slices.ContainsFunc(pipeline.Effective(query.Stages), func(st syntax.Stage) bool {
		if drop, ok := st.(*syntax.Drop); ok {
			return slices.ContainsFunc(drop.Items, func(item syntax.LabelItem) bool { return !isErrorName(item.Name) })
		}
		return !syntax.OnlyParses(st)
	})
}

// catalogue returns the fields of all entries in the time range, sorted by name, and apart from them the arrays whose
// names no field has. It returns none unless opts asks for them, and the query keeps the fields of its streams.
// A failure becomes a warning, because the caller has the fields of the newest lines.
func (f Finder) catalogue(ctx context.Context, p engine.Query, opts Options) (fields, arrays []Field) {
	if !opts.Catalogue || !keepsFields(p.Expr) {
		return nil, nil
	}
	res, err := f.Querier.Query(ctx, engine.CatalogueRequest{Query: p})
	if err != nil {
		querier.Warn(ctx, warn.Remark, noCatalogue)
		return nil, nil
	}
	querier.PassOn(ctx, res.Warnings)
	found, _ := res.Value.(engine.Catalogue)
	if found.Partial {
		querier.Warn(ctx, warn.Remark, PartialCatalogue)
	}
	for _, c := range found.Fields {
		if c.Kind == skipindex.Array {
			array := Field{Label: c.Name, Type: arrayType, Parsers: []string{c.Source}, JSONPath: c.Path}
			arrays = append(arrays, array)
		}
		if typeNames[c.Kind] == "" {
			continue
		}
		if n := len(fields); n == 0 || fields[n-1].Label != c.Name {
			fields = append(fields, Field{Label: c.Name, Type: typeNames[c.Kind]})
		}
		field := &fields[len(fields)-1]
		field.Cardinality = max(field.Cardinality, c.Values, 1)
		if c.Source != "" {
			field.Parsers = append(field.Parsers, c.Source)
		}
		if c.Path != nil {
			field.JSONPath = c.Path
		}
	}
	return fields, slices.DeleteFunc(arrays, func(array Field) bool {
		_, taken := slices.BinarySearchFunc(fields, array, byLabel)
		return taken
	})
}

func byLabel(a, b Field) int { return strings.Compare(a.Label, b.Label) }

// detectField gathers a field from the newest lines that have it. It returns nil if these cannot be searched for.
func (f Finder) detectField(
	ctx context.Context, p engine.LogRequest, name string, opts Options,
) (*seenField, error) {
	var stages []syntax.Stage
	if opts.AsSearch {
		stages = searchForField(p.Expr, name, opts)
	} else {
		stages = f.parseField(ctx, p.Query, name, opts)
	}
	if stages == nil {
		return nil, nil
	}

	query := &syntax.LogQuery{Matchers: p.Expr.(*syntax.LogQuery).Matchers, Stages: stages}
	p.Expr, p.Text = query, query.String()
	set, err := f.detect(ctx, p, nil, opts)
	if err != nil {
		return nil, err
	}
	return set.fields[name], nil
}

// parseField returns the parsers and the filter for the lines that have a field, or nil if the catalogue lacks it.
func (f Finder) parseField(ctx context.Context, p engine.Query, name string, opts Options) []syntax.Stage {
	fields, _ := f.catalogue(ctx, p, opts)
	i := slices.IndexFunc(fields, func(field Field) bool { return field.Label == name })
	if i < 0 {
		return nil
	}
	var stages []syntax.Stage
	if slices.Contains(fields[i].Parsers, "json") {
		stages = append(stages, &syntax.JSONParser{})
	}
	if slices.Contains(fields[i].Parsers, "logfmt") {
		stages = append(stages, &syntax.LogfmtParser{})
	}
	hasValue := &syntax.StringFilter{Matcher: labels.MustNewMatcher(labels.MatchNotEqual, name, "")}
	return append(stages, &syntax.LabelFilterStage{Filter: hasValue})
}
