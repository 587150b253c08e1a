package search

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"

	"logstore/internal/cpupool"
	"logstore/internal/shortcut"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// Row has the cells of a group: first its values, then its figures. A missing figure is NaN. In JSON a row is one
// array, and a missing figure is null.
type Row struct {
	Group   []string
	Figures []float64
	// order, unless it is nil, has the index of each cell among the values and the figures.
	order []int
}

// rowOf is the inverse of Cells.
func rowOf(cells []any) (r Row) {
	order := make([]int, len(cells))
	for i, cell := range cells {
		if text, ok := cell.(string); ok {
			order[i], r.Group = len(r.Group), append(r.Group, text)
		}
	}
	for i, cell := range cells {
		if cell == nil {
			cell = math.NaN()
		}
		if v, ok := cell.(float64); ok {
			order[i], r.Figures = len(r.Group)+len(r.Figures), append(r.Figures, v)
		}
	}
	if !slices.IsSorted(order) {
		r.order = order
	}
	return r
}

// Cells returns the strings and numbers of the row, and nil for a figure that is missing or has overflowed.
func (r Row) Cells() []any {
	cells := make([]any, len(r.Group)+len(r.Figures))
	for i, value := range r.Group {
		cells[i] = value
	}
	for i, v := range r.Figures {
		if !math.IsNaN(v) && !math.IsInf(v, 0) {
			cells[len(r.Group)+i] = v
		}
	}
	if r.order != nil {
		return picked(cells, r.order)
	}
	return cells
}

// MarshalJSON implements json.Marshaler.
func (r Row) MarshalJSON() ([]byte, error) { return json.Marshal(r.Cells()) }

// UnmarshalJSON implements json.Unmarshaler.
func (r *Row) UnmarshalJSON(text []byte) error {
	var cells []any
	err := json.Unmarshal(text, &cells)
	*r = rowOf(cells)
	return err
}

var topSwitch = shortcut.NewSwitch("select-top")

// rowBytes is about the memory of a Row without its cells.
const rowBytes = 64

// cells reads the cells of a table by the numbers of its rows.
type cells interface {
	// value returns the value of row n in a column of values. The caller copies a text that it keeps.
	value(n, column int) string
	figure(n, i int) float64
}

// rowList is the cells of rows that exist already.
type rowList []Row

func (l rowList) value(n, column int) string { return l[n].Group[column] }
func (l rowList) figure(n, i int) float64    { return l[n].Figures[i] }

// selection is a table while its pipes run. They remove and order numbers of rows, so that a ranking of a million
// groups makes only the rows that it returns. Sorting waits for a limit or for the end, where fewer rows need it.
type selection struct {
	cells
	columns []Column
	// by is the number of the columns of values, which come first.
	by int
	// size bounds the numbers of rows, and groups is Result.Groups.
	size, groups int
	// rows are the numbers of the rows that remain.
	rows []int
	// order has the sorts that are still to be done, the most significant one first. Ties keep the order of rows.
	order []func(a, b int) int
	// cpu ends the work with the request.
	cpu *cpupool.Slot
}

// load puts the cells of row n into a row, and reuses its memory.
func (t *selection) load(row *Row, n int) {
	if row.Figures == nil {
		row.Group, row.Figures = make([]string, t.by), make([]float64, len(t.columns)-t.by)
	}
	for i := range row.Group {
		row.Group[i] = t.value(n, i)
	}
	for i := range row.Figures {
		row.Figures[i] = t.figure(n, i)
	}
}

// keepIf removes the rows that fail a test. The test must not keep its row.
func (t *selection) keepIf(test func(Row) bool) {
	const rowCost = 64
	var row Row
	t.rows = slices.DeleteFunc(t.rows, func(n int) bool {
		if !t.cpu.Work(rowCost) {
			return true
		}
		t.load(&row, n)
		return !test(row)
	})
}

// sortBy orders the rows by some keys, and else as before.
func (t *selection) sortBy(keys []searchexpr.SortKey) {
	for i, key := range keys {
		t.order = slices.Insert(t.order, i, t.comparison(key))
	}
}

// keepFirst sorts the rows, and keeps at most limit of them.
func (t *selection) keepFirst(limit int) {
	sorted := limit
	if topSwitch.Off() {
		sorted = len(t.rows)
	}
	first := cpupool.First(t.cpu, len(t.rows), sorted, func(a, b int) int {
		for _, compare := range t.order {
			if c := compare(t.rows[a], t.rows[b]); c != 0 {
				return c
			}
		}
		return a - b
	})
	t.rows = picked(t.rows, first[:min(limit, len(first))])
	t.order = nil
}

// applySteps puts the rows into the order of their groups, and runs where, sort and limit.
func (r *run) applySteps(t *selection) error {
	byGroup := make([]searchexpr.SortKey, t.by)
	for i := range byGroup {
		byGroup[i].Column = i
	}
	t.sortBy(byGroup)
	for _, step := range r.pipes.Steps {
		for k := range step.Where {
			r.notePercentage(&step.Where[k], t)
		}
	}

	for _, step := range r.pipes.Steps {
		var tests []func(Row) bool
		for _, c := range step.Where {
			test, err := r.testOf(&c, t.columns[c.Column].Unit)
			if err != nil {
				return err
			}
			tests = append(tests, test)
		}

		switch {
		case step.Limit > 0:
			t.keepFirst(step.Limit)
		case step.Sort != nil:
			t.sortBy(step.Sort)
		default:
			t.keepIf(func(row Row) bool {
				decides := func(test func(Row) bool) bool { return test(row) == step.Any }
				return slices.ContainsFunc(tests, decides) == step.Any
			})
		}
		if err := t.cpu.Err(); err != nil {
			return err
		}
	}
	if t.groups > 0 && len(t.rows) == 0 {
		r.advice.note(`No rows match the "where" condition.`)
	}
	return t.cpu.Err()
}

// firstRows returns a table with at most limit of the rows that remain. Its Rows are not nil. Their values are
// the bytes of the keys, which the request has counted already.
func (r *run) firstRows(t *selection, limit int) (Result, error) {
	const cellBytes = 16
	t.keepFirst(limit)
	size := len(t.rows) * (rowBytes + cellBytes*len(t.columns))
	if err := cmp.Or(t.cpu.Err(), r.takeForGroups(int64(size), t.groups)); err != nil {
		return Result{}, err
	}

	rows := make([]Row, len(t.rows))
	for i, n := range t.rows {
		t.load(&rows[i], n)
	}
	return Result{Columns: t.columns, Rows: rows, Groups: t.groups}, nil
}

// testOf compiles a comparison of a column with a unit. A bare number is compared with the cell as it is.
func (r *run) testOf(c *searchexpr.Comparison, unit string) (func(Row) bool, error) {
	i := c.Column - len(r.pipes.By)
	if r.pipes.IsTime(c.Column) {
		return r.timeTest(c)
	}
	if c.Bound == nil {
		return func(row Row) bool { return (row.Group[c.Column] == c.Text) != c.Not }, nil
	}
	if i < 0 {
		scale := scaleOf(r.pipes.By[c.Column])
		return func(row Row) bool {
			value, ok := searchexpr.ParseQuantity(row.Group[c.Column])
			return (ok && c.Bound.Holds(value, scale)) != c.Not
		}, nil
	}

	field := ""
	if r.pipes.Histogram != "" && i < 2 {
		field = r.pipes.Histogram
	} else if i < len(r.pipes.Columns) && r.pipes.Columns[i].ReadsNumbers() {
		field = r.pipes.Columns[i].Field
	}
	scale := searchexpr.Scale{Time: timeUnits[unit]}
	if unit == "" {
		scale = scaleOf(field)
	}
	isTime, isSize := c.Bound.Unit == searchexpr.Duration, c.Bound.Unit == searchexpr.Size
	isConverted := r.converted && isDuration(field) && unit == UnitSeconds
	switch {
	case c.Bound.Unit == searchexpr.Plain && c.Bound.Value != 0 && isConverted:
		// One line in another unit changes the column to seconds, and with it the meaning of the number.
		return nil, syntax.NewError(r.parsed.search.Text, c.From,
			"the number "+c.Text+" needs a unit, because the durations of this column have different units",
			fmt.Sprintf("write %sms or %[1]ss", c.Text))
	case c.Bound.Unit == searchexpr.Plain:
		const unlikelySeconds = 30
		if isDuration(field) && unit == UnitSeconds && c.Bound.Value >= unlikelySeconds {
			r.advice.note(fmt.Sprintf("In %s, the number means seconds, because that is the column's unit. "+
				"For milliseconds, write %sms.", r.parsed.text(c.Span), c.Text))
		}
	case unit == "" && slices.Contains(r.mixed, field):
		return nil, syntax.NewError(r.parsed.search.Text, c.From, "the values in this column have different units",
			"search one service at a time, or filter the lines "+searchexpr.PlaceOfTerms)
	case field == "", isTime && unit == UnitBytes, isSize && scale.Time != 0:
		return nil, syntax.NewError(r.parsed.search.Text, c.From, "the unit of "+c.Text+" does not fit this column",
			"write the number without a unit")
	case isTime && scale.Time == 0:
		r.advice.note(fmt.Sprintf("The unit of %q is unknown, so %s assumes milliseconds.",
			field, r.parsed.text(c.Span)))
	}
	return func(row Row) bool {
		v := row.Figures[i]
		return (!math.IsNaN(v) && c.Bound.Holds(searchexpr.Quantity{Value: v}, scale)) != c.Not
	}, nil
}

// comparison orders the numbers of rows by a key. Missing figures come last in both directions.
func (t *selection) comparison(key searchexpr.SortKey) func(a, b int) int {
	sign := 1
	if key.Descending {
		sign = -1
	}
	if i := key.Column - t.by; i >= 0 {
		number := func(n int) float64 {
			if v := t.figure(n, i); !math.IsNaN(v) || key.Descending {
				return v
			}
			return math.Inf(1)
		}
		return func(a, b int) int { return sign * cmp.Compare(number(a), number(b)) }
	}

	numbers := t.numbersIn(key.Column)
	value := func(n int) string { return t.value(n, key.Column) }
	// All rows of a small table may be sorted, which compares each of them many times.
	if t.size <= MaxRows {
		values := make([]string, t.size)
		for _, n := range t.rows {
			values[n] = value(n)
		}
		value = func(n int) string { return values[n] }
	}
	return func(a, b int) int {
		if numbers != nil {
			if c := cmp.Compare(numbers[a], numbers[b]); c != 0 {
				return sign * c
			}
		}
		return sign * strings.Compare(value(a), value(b))
	}
}

// numbersIn returns the number by which each row is sorted in a column of values. It returns nil unless the values of
// all remaining rows are numbers or empty, since some IDs look like a number.
func (t *selection) numbersIn(column int) (numbers []float64) {
	const parseCost = 64
	for _, n := range t.rows {
		v := math.Inf(-1)
		if text := t.value(n, column); text != "" {
			q, ok := searchexpr.ParseQuantity(text)
			if !ok || !t.cpu.Work(parseCost) {
				return nil
			}
			v = q.Base()
		}
		if numbers == nil {
			numbers = make([]float64, t.size)
		}
		numbers[n] = v
	}
	return numbers
}
