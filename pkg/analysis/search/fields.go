package search

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/jsonscan"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// This file has the pipe fields.

// choose leaves only some columns of a table, unless they are nil.
func (t *Result) choose(fields []searchexpr.Chosen) {
	if fields == nil {
		return
	}
	order := make([]int, len(fields))
	for i, field := range fields {
		order[i] = slices.IndexFunc(t.Columns, func(c Column) bool { return c.Name == field.Name })
	}
	t.Columns = picked(t.Columns, order)
	for i, row := range t.Rows {
		t.Rows[i] = rowOf(picked(row.Cells(), order))
	}
}

func picked[T any](all []T, indexes []int) []T {
	out := make([]T, len(indexes))
	for i, from := range indexes {
		out[i] = all[from]
	}
	return out
}

// FieldList makes a row of each line, for a search that has the pipe fields and no table.
type FieldList struct {
	Columns []Column
	// Lines selects the lines, and gives them the labels that Row reads.
	Lines   *syntax.LogQuery
	readers []func(engine.LogStream) string
}

// StreamsFields reports whether the search has a row for each line in the order of time, as an export delivers them.
func (q *Query) StreamsFields() bool {
	p := q.Pipes()
	return p.Fields != nil && !p.IsTable() && (p.SortBy == "" || p.SortsByTime)
}

// LimitWithin returns the smaller of a limit of lines and that of the pipes. 0 means none.
func (q *Query) LimitWithin(limit int) int {
	return min(cmp.Or(limit, q.Pipes().Limit), cmp.Or(q.Pipes().Limit, limit))
}

// FieldList returns the list of the search's fields over the log query of its lines.
func (q *Query) FieldList(lines *syntax.LogQuery) *FieldList {
	fields := q.Pipes().Fields
	l := &FieldList{Lines: lines, readers: make([]func(engine.LogStream) string, len(fields))}
	for i, field := range fields {
		l.Columns = append(l.Columns, Column{Name: field.Name})
		switch {
		case !field.Builtin:
			l.Lines, l.readers[i] = withWritten(l.Lines, fmt.Sprint("__field_", i), field.Name)
		case field.Name == searchexpr.TimeName:
			l.Columns[i].Unit = UnitTime
			l.readers[i] = func(line engine.LogStream) string { return q.zone.format(line.Entries[0].Timestamp) }
		default:
			l.readers[i] = func(line engine.LogStream) string { return line.Entries[0].Line }
		}
	}
	return l
}

// Row returns the row of an entry of Lines, whose labels must be categorized.
func (l *FieldList) Row(stream labels.Labels, entry *engine.LogEntry) Row {
	line := engine.LogStream{Labels: stream, Entries: []engine.LogEntry{*entry}}
	cells := make([]string, len(l.readers))
	for i, read := range l.readers {
		cells[i] = read(line)
	}
	return Row{Group: cells}
}

// listFields returns a row for each line.
func (r *run) listFields() (Result, error) {
	list := r.parsed.FieldList(r.lines)
	listed, err := r.listLines(list.Lines)
	out := Result{Columns: list.Columns, Rows: []Row{}, Cut: listed.Cut}
	for _, line := range listed.Lines {
		out.Rows = append(out.Rows, list.Row(line.Labels, &line.Entries[0]))
	}
	return out, err
}

// replacesLine is syntax.WritesLine without decolorize, after which the line still has the fields of the entry.
func replacesLine(stage syntax.Stage) bool {
	switch stage.(type) {
	case *syntax.LineFormat, *syntax.UnpackParser:
		return true
	}
	return false
}

// withWritten adds the stages that read a field as it was written, and returns the function that takes it from a line.
// A level and a duration are only derived if the entry has no field of that name.
func withWritten(query *syntax.LogQuery, label, field string) (*syntax.LogQuery, func(engine.LogStream) string) {
	query = withField(query, label, field, syntax.ToValues)
	name := searchexpr.NameOf(field)
	isDerived := name.Kind == searchexpr.Level || name.IsDuration()
	if isDerived {
		query = withField(query, label, field+"_extracted", syntax.ToValues)
	}
	keepsLine := !slices.ContainsFunc(query.Stages, replacesLine)
	return query, func(line engine.LogStream) string {
		own, array := labelIn(line, name.Label), ""
		if own != "" && (isDerived || own[0] == '[') { // The values of an array in metadata repeat its elements.
			return own
		}
		if text := line.Entries[0].Line; own == "" && keepsLine && strings.Contains(text, "[") {
			for _, text := range slices.Concat([]string{text}, logline.WrappedLines(text)) {
				array = cmp.Or(array, arrayIn([]byte(text), field))
			}
		}
		return cmp.Or(array, joinValues(labelIn(line, label)))
	}
}

// arrayIn returns the text of the array that a path with dots names in a JSON object, or "".
func arrayIn(object []byte, path string) string {
	var members map[string]json.RawMessage
	if json.Unmarshal(object, &members) != nil {
		return ""
	}
	if value := members[path]; len(value) > 0 && value[0] == '[' {
		return string(value)
	}
	if outer, inner, isNested := strings.Cut(path, "."); isNested {
		return arrayIn(members[outer], inner)
	}
	return ""
}

// joinValues returns the only value in a result of syntax.ToValues, or else all of them as a JSON array.
func joinValues(quoted string) string {
	values, _ := searchexpr.CutQuoted(quoted)
	if len(values) < 2 {
		return cmp.Or(values...)
	}
	var array []byte
	for _, value := range values {
		array = jsonscan.AppendString(append(array, ','), value)
	}
	return "[" + string(array[1:]) + "]"
}
