package detected

import (
	"cmp"
	"context"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// Options are the additions to Loki's detection of fields.
type Options struct {
	// Catalogue adds what the rest of the time range has to the fields of the newest lines.
	Catalogue bool
	// Arrays adds the JSON arrays.
	Arrays bool
	// AsSearch gives the names and values that searches find, in place of those of the parsers of LogQL.
	AsSearch bool
}

// searchParser stands among the parsers of a field that only a search reads properly.
const searchParser = "search"

// maxLineFields bounds the fields that are taken from one line.
const maxLineFields = 1024

// streamAsSearch is stream for Options.AsSearch.
func (f *fieldSet) streamAsSearch(ctx context.Context, s *engine.LogStream) (err error) {
	var reader logline.Reader
	for i := 0; i < len(s.Entries) && err == nil; i++ {
		e := &s.Entries[i]
		e.Metadata.Range(func(l labels.Label) { err = cmp.Or(err, f.add(l.Name, l.Value, "", nil)) })

		line := []byte(e.Line)
		parser := "logfmt"
		var paths map[string][]string
		if logline.FormatOf(line) == logline.JSON {
			parser = "json"
			paths = PathsOf(e.Line)
		}
		for _, offer := range reader.Offers(line, maxLineFields) {
			name := offer.Name
			if s.Labels.Has(name) || cmp.Or(e.Metadata.Get(name), offer.Value) != offer.Value {
				name += "_extracted"
			}
			finder := parser
			if offer.Loose {
				finder = searchParser
			}
			err = cmp.Or(err, f.add(name, offer.Value, finder, paths[offer.Name]))
		}

		e.Parsed.Range(func(l labels.Label) { err = cmp.Or(err, f.add(l.Name, l.Value, parser, nil)) })
		err = cmp.Or(err, ctx.Err())
	}
	return err
}

// spell gives the fields of a catalogue whose keys go beyond ASCII the names that searches have for them.
func spell(fields []Field) {
	for i := range fields {
		f := &fields[i]
		if name := searchexpr.NameOf(strings.Join(f.JSONPath, ".")).Key; logline.IsSpelled(name) {
			*f = Field{Label: name, Type: f.Type, Cardinality: f.Cardinality, Parsers: []string{searchParser}}
		}
	}
}

// searchForField returns the search for the lines that have a field, or nil if the query or the name allows none.
func searchForField(expr syntax.Expr, name string, opts Options) []syntax.Stage {
	present, problem := searchexpr.Parse(searchexpr.Phrase(name)+":*", 0)
	if problem != nil || !opts.Catalogue || !keepsFields(expr) {
		return nil
	}
	return []syntax.Stage{&syntax.Search{Search: present}}
}
