package pipeline

import (
	"slices"
	"strings"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
)

// The catalogue and the columns of a skip index have only the own fields of a wrapper (logline.Reader.Wrapped). This
// file decides whether they answer a search all the same. They do if no line is a wrapper, or if each line has an own
// field that hides the wrapped one.

// messagesIn returns the most that the names of a block's messages allow, and the names of its level fields.
func messagesIn(b *skipindex.Block) (most logline.Wrapping, levels []skipindex.FieldName) {
	o := outlineOf(b)
	hasFormat := [skipindex.Parsers]bool{skipindex.JSON: o.json, skipindex.Logfmt: o.logfmt}
	if o.column != nil && !o.json && !o.logfmt {
		return logline.NeverWraps, nil
	}
	isRead := b.EachField(func(f *skipindex.Field) {
		if !hasFormat[f.Parser] || f.Kind == skipindex.Object {
			return
		}
		most = max(most, logline.WrappingOf(raw(f.Name)))
		// The logfmt parser also finds pairs in the message of JSON, so a block of both formats has no telling column.
		if o.json != o.logfmt && logline.NamesLevel(raw(f.Name)) {
			levels = append(levels, skipindex.FieldName{Parser: f.Parser, Name: strings.Clone(f.Name)})
		}
	})
	if !isRead || o.column == nil || o.json && !b.Coverage(skipindex.JSON).ListsAll() ||
		o.logfmt && !b.Coverage(skipindex.Logfmt).ListsAll() {
		return logline.AlwaysWraps, nil
	}
	return most, levels
}

// wrappingIn returns NeverWraps if no line of a block is a wrapper, and else the kind of names that wrappers may have.
func wrappingIn(b *skipindex.Block) logline.Wrapping {
	most, levels := messagesIn(b)
	isInEachLine := func(name skipindex.FieldName) bool {
		f, _ := b.Field(name.Parser, name.Name)
		return coversLines(b, f.Column)
	}
	if most == logline.WrapsWithoutLevel && slices.ContainsFunc(levels, isInEachLine) {
		return logline.NeverWraps
	}
	return most
}

// levelParts returns the parts of a skip index that wrappingIn needs for some blocks.
func levelParts(blocks []skipindex.Block) (parts skipindex.Parts) {
	for k := range blocks {
		most, levels := messagesIn(&blocks[k])
		for i := 0; most == logline.WrapsWithoutLevel && i < len(levels); i++ {
			parts |= skipindex.FieldParts(levels[i].Name)
		}
	}
	return parts
}

// coversLines reports whether a column has a value for each line of a block that is not plain text.
func coversLines(b *skipindex.Block, encoded []byte) bool {
	var values, outlines column.Column
	if counts, ok := values.Tally(encoded, b.Entries, nil); !ok || counts[0] == 0 {
		return ok
	}
	if !values.Decode(encoded, b.Entries) || !outlines.Decode(outlineOf(b).column, b.Entries) {
		return false
	}
	for i, number := range values.Index {
		if number == 0 && !outline(valueAt(&outlines, i).Text).is(logline.Text) {
			return false
		}
	}
	return true
}

// readsWrapped reports whether the fields of wrapped lines count for a question.
func (q question) readsWrapped() bool {
	return q.kind == valueOfKey || q.kind == latencyOfLine || q.kind == hidesValue
}

// lacksWrappedValues reports whether wrapped lines may have values for a question that the column of a field lacks.
func lacksWrappedValues(b *skipindex.Block, q question, f *skipindex.Field) bool {
	hidesAll := func() bool { return logline.WrappingOf(raw(q.name)) == logline.NeverWraps && coversLines(b, f.Column) }
	// Most blocks have no wrapper, which is cheaper to tell than decoding a column of numbers.
	return q.readsWrapped() && wrappingIn(b) != logline.NeverWraps && !hidesAll()
}

// outlinesLackRequests reports whether a wrapped line of a block may have a request that its outline lacks.
func outlinesLackRequests(b *skipindex.Block) bool {
	o := outlineOf(b)
	return (o.column == nil || o.others) && wrappingIn(b) == logline.AlwaysWraps
}
