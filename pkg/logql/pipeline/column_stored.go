package pipeline

import (
	"slices"
	"strings"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/logql/syntax"
)

// storedField names the field of a skip index that has the values of a column.
type storedField struct {
	skipindex.FieldName
	// byPath is set for a label of `json label="path"`. It gets the values of the field only if Path leads to them.
	byPath bool
}

// storedFieldOf returns the field that yields a parser's values for a label, or its problems. It returns nil if skip
// indexes have no such field.
func storedFieldOf(st syntax.Stage, label string) *storedField {
	list := syntax.ExtractionsOf(st)
	f := &storedField{FieldName: skipindex.FieldName{Name: label}}
	switch st := st.(type) {
	case *syntax.JSONParser:
		// Skip indexes know nothing of the errors inside arrays.
		if f.Parser, f.byPath = skipindex.JSON, len(list) > 0; slices.ContainsFunc(list, entersArray) {
			return nil
		}
	case *syntax.LogfmtParser:
		if f.Parser = skipindex.Logfmt; st.Strict {
			return nil
		}
	default:
		return nil
	}
	if len(list) == 0 || label == skipindex.Problems {
		return f
	}
	list = slices.DeleteFunc(slices.Clone(list), func(e syntax.Extraction) bool { return e.Name != label })
	if len(list) != 1 {
		return nil
	}
	if f.Name = list[0].Expression; f.byPath {
		f.Name, f.Path = fieldOfPath(list[0].Expression)
	}
	if f.Name == "" || isErrorLabel(f.Name) {
		return nil
	}
	return f
}

// entersArray reports whether the path of an expression has an index.
func entersArray(e syntax.Extraction) bool {
	steps, err := parsePath(e.Expression)
	return err != nil || slices.ContainsFunc(steps, func(s pathStep) bool { return s.field == nil })
}

// fieldOfPath returns the name and the path that a catalogue has for the field to which an expression leads. The name
// is empty if the parser without expressions makes no label of that field.
func fieldOfPath(expression string) (name, path string) {
	steps, _ := parsePath(expression) // entersArray has checked it.
	prefix, keys := "", make([]string, len(steps))
	for i, step := range steps {
		if strings.Contains(*step.field, skipindex.PathSeparator) {
			return "", ""
		}
		keys[i] = *step.field
		name, prefix = nestedName(prefix, keys[i])
	}
	if path = strings.Join(keys, skipindex.PathSeparator); path == name {
		path = ""
	}
	return name, path
}

// Parts returns the parts of a skip index that may have the column, none if skip indexes never do.
func (spec *ColumnSpec) Parts() skipindex.Parts {
	if spec.answer != nil {
		return spec.answer.parts()
	}
	if spec.stored == nil {
		return 0
	}
	return skipindex.FieldParts(spec.stored.Name)
}

// Optional reports whether some streams may not need the column: see Columnar.Needs.
func (spec *ColumnSpec) Optional() bool { return spec.kind == fieldColumn || spec.kind == answerColumn }

// fromSkipIndex is Columnar.Stored for the column of a parser.
func (spec *ColumnSpec) fromSkipIndex(b *skipindex.Block) (encoded []byte, ok bool) {
	want := spec.stored
	switch {
	case want == nil:
		return nil, false
	case want.Parser == skipindex.JSON && b.Coverage(skipindex.JSON) == skipindex.Listed:
		// No line is an object. An expression also looks into arrays, and the block may have some.
		if spec.kind == problemColumn {
			encoded = column.AppendConstant(nil, problemAtOnce, b.Entries)
		}
		return encoded, !want.byPath
	case want.byPath:
		// Only the stored column of problems marks the lines in which a path leads elsewhere.
		if f, presence := b.Field(skipindex.JSON, skipindex.Problems); presence != skipindex.Absent && f.Column == nil {
			return nil, false
		}
	}
	f, presence := b.Field(want.Parser, want.Name)
	switch {
	case presence != skipindex.Present:
		return nil, presence == skipindex.Absent
	case want.byPath && f.Irregular:
		return nil, false
	case f.Values == 0, want.byPath && f.Path != want.Path:
		return nil, true
	}
	return f.Column, f.Column != nil
}

// ReadsLines reports whether a column makes Judge read some lines of its block.
func (spec *ColumnSpec) ReadsLines(column []byte) bool {
	if spec.answer != nil {
		return spec.answer.readsLines(column)
	}
	return spec.kind == problemColumn && column != nil && spec.stored.readsLines(column)
}

// readsLines reports whether a column of problems has a line that must be read. want may be nil.
func (want *storedField) readsLines(problems []byte) bool {
	var c column.Column
	return !c.DecodeValues(problems) || slices.ContainsFunc(c.Values, want.readsLine)
}
