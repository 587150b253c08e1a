package mcp

import (
	"cmp"
	"fmt"
	"slices"

	"logstore/pkg/format/logline"
)

// leadingRows is the number of a tool's first rows that take turns with the urgent rows. The cause of many errors often
// writes no error itself.
const leadingRows = 3

// urgency says how much an agent would miss a row, wherever the row stands in the order of its tool.
type urgency int

const (
	ordinary urgency = iota
	notable
	serious
	critical
	indispensable
)

// candidate describes a row before it is written, because writing a row may take queries.
type candidate struct {
	// name stands for the row if the row is left out. Its text from logs is in quotes.
	name    string
	urgency urgency
	// about names the trouble that the row reports, in the plural. It may be empty.
	about string
	// place is the index of the row in the order of its tool. keep sets it.
	place int
}

// ofLevel returns the candidate of a row about lines of one level.
func ofLevel(name, level string) candidate {
	switch logline.ReadStoredLevel([]byte(level)).Named.Class() {
	case logline.Critical:
		return candidate{name: name, urgency: critical, about: "errors"}
	case logline.Error:
		return candidate{name: name, urgency: serious, about: "errors"}
	case logline.Warn:
		return candidate{name: name, urgency: notable, about: "warnings"}
	}
	return candidate{name: name}
}

// keep adds the rows of at most limit candidates, which are in the order of their tool. It adds the leading rows in
// turns with the most urgent ones, and then the rest by urgency. The limit and the budget both cut this sequence from
// its end, so they leave out the same rows.
func (r *result) keep(all []candidate, limit int, write func(place int) (string, error)) error {
	for i := range all {
		all[i].place = i
	}
	urgent := slices.Clone(all)
	slices.SortStableFunc(urgent, func(a, b candidate) int { return cmp.Compare(b.urgency, a.urgency) })

	taken := make([]bool, len(all))
	for i := range all {
		for _, c := range []candidate{all[min(i, leadingRows-1)], urgent[i]} {
			if !taken[c.place] {
				taken[c.place] = true
				r.candidates = append(r.candidates, c)
			}
		}
	}

	for _, c := range r.candidates[:min(len(all), limit)] {
		row, err := write(c.place)
		if err != nil || !r.add(row) {
			return err
		}
	}
	return nil
}

// shownRows returns the rows that were added first, in the order of their tool.
func (r *result) shownRows(shown int) []string {
	if r.candidates == nil {
		return r.rows[:shown]
	}
	rows := make([]string, len(r.candidates))
	for i, row := range r.rows[:shown] {
		rows[r.candidates[i].place] = row
	}
	return slices.DeleteFunc(rows, func(row string) bool { return row == "" })
}

// leftOut describes the rows that are not shown, the most urgent first: their number for each kind of trouble, and
// their names.
func (r *result) leftOut(shown int) (trouble, names []string) {
	rest := slices.Clone(r.candidates[min(shown, len(r.candidates)):])
	slices.SortStableFunc(rest, func(a, b candidate) int { return cmp.Compare(b.urgency, a.urgency) })

	rows, named := map[string]int{}, map[string]bool{}
	for _, c := range rest {
		rows[c.about]++
		if c.about != "" && rows[c.about] == 1 {
			trouble = append(trouble, c.about)
		}
		if !named[c.name] {
			named[c.name] = true
			names = append(names, c.name)
		}
	}
	for i, about := range trouble {
		trouble[i] = fmt.Sprintf("%s with %s", count(rows[about], "row"), about)
	}
	return trouble, names
}
