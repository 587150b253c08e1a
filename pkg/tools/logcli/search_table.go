package logcli

import (
	"encoding/csv"
	"encoding/json"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/jsonscan"
	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/engine"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// fieldRows writes the rows of some categorized entries.
func (p *printer) fieldRows(entries []client.Entry) error {
	table := &search.Result{Columns: p.fields.Columns}
	for _, e := range entries {
		table.Rows = append(table.Rows, p.fields.Row(labels.FromMap(e.Labels), &engine.LogEntry{
			Timestamp: e.Timestamp,
			Line:      e.Line,
			Metadata:  labels.FromMap(e.Metadata),
			Parsed:    labels.FromMap(e.Parsed),
		}))
	}
	return p.searchTable(table, false)
}

// beginTable returns the index of the first record to write: only the first page of a table has the names.
func (p *printer) beginTable(table *search.Result) int {
	if p.widths != nil {
		return 1
	}
	p.widths = make([]int, len(table.Columns))
	return 0
}

// searchTable writes the table of a search, or its next page. Only a person gets rounded figures with units.
func (p *printer) searchTable(table *search.Result, bars bool) error {
	switch p.mode {
	case modeJSONL, modeExport:
		p.rowObjects(table)
	case modeCSV:
		w := csv.NewWriter(p.out)
		first := p.beginTable(table)
		for i, cells := range exactCells(table, asText)[first:] {
			if slices.Equal(cells, []string{""}) { // Readers would skip an empty line.
				w.Flush()
				p.line(emptyRecord(table.Rows[first+i-1]))
			} else if err := w.Write(cells); err != nil {
				return err
			}
		}
		w.Flush()
	case modeRaw:
		for _, cells := range exactCells(table, cli.OneLine)[1:] {
			p.line(strings.Join(cells, "\t"))
		}
	default:
		p.aligned(table, p.mode == modeTable || p.io.OnTerminal(), bars)
	}
	return p.out.Flush()
}

// emptyRecord returns the CSV of a row whose only cell is empty.
func emptyRecord(row search.Row) string {
	if len(row.Figures) > 0 {
		return "NaN"
	}
	return `""`
}

// rowObjects writes an object for each row, whose keys are in the order of the columns.
func (p *printer) rowObjects(table *search.Result) {
	for _, row := range table.Rows {
		var members []byte
		for i, value := range row.Cells() {
			members = append(jsonscan.AppendString(append(members, ','), table.Columns[i].Name), ':')
			if text, ok := value.(string); ok {
				members = jsonscan.AppendString(members, text)
				continue
			}
			number, _ := json.Marshal(value) // It is finite, or nil.
			members = append(members, number...)
		}
		p.line("{" + string(members[1:]) + "}")
	}
}

// exactCells returns the names of the columns, and the rows with all their digits. All text passes through escape.
func exactCells(table *search.Result, escape func(string) string) [][]string {
	records := make([][]string, 1+len(table.Rows))
	for _, c := range table.Columns {
		records[0] = append(records[0], escape(c.Name))
	}
	for i, row := range table.Rows {
		records[1+i] = make([]string, len(table.Columns))
		for k, value := range row.Cells() {
			switch value := value.(type) {
			case string:
				records[1+i][k] = escape(value)
			case float64:
				records[1+i][k] = strconv.FormatFloat(value, 'f', -1, 64)
			}
		}
	}
	return records
}

var (
	// Some spreadsheets skip white space before a formula, and some take full-width signs for one.
	formula     = regexp.MustCompile(`^(?:[\t\r\n]|[\s\v\pZ\x{feff}]*[-=+@＝＋－＠])`)
	plainNumber = regexp.MustCompile(`^[+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?$`)
)

// asText puts an apostrophe before a text that a spreadsheet would run as a formula, as the page's downloads do.
func asText(text string) string {
	if formula.MatchString(text) && !plainNumber.MatchString(text) {
		return "'" + text
	}
	return text
}

// aligned writes text flush left and figures flush right.
func (p *printer) aligned(table *search.Result, forReading, bars bool) {
	if len(table.Rows) == 0 {
		return
	}
	records := exactCells(table, p.io.Cell)
	isText := make([]bool, len(table.Columns))
	for k, value := range table.Rows[0].Cells() {
		_, isText[k] = value.(string)
	}
	most := 1.0
	for i := 0; i < len(table.Rows) && forReading; i++ {
		for k, text := range table.Texts(table.Rows[i], p.location) {
			if !isText[k] {
				records[1+i][k] = text
			}
		}
		if bars {
			most = max(most, table.Rows[i].Figures[2])
		}
	}
	// One long value must not push the figures of all rows off the screen.
	const widest, longestBar = 80, 40
	records = records[p.beginTable(table):]
	for _, cells := range records {
		for k := range cells {
			if cells[k] == "" && isText[k] {
				cells[k] = "(none)" // Access logs have a dash as a value.
			}
			cells[k] = cell(cells[k])
			p.widths[k] = max(p.widths[k], min(widest, cli.Width(cells[k])))
		}
	}

	for i, cells := range records {
		for k, text := range cells {
			padding := strings.Repeat(" ", max(0, p.widths[k]-cli.Width(text)))
			if cells[k] = padding + text; isText[k] {
				cells[k] = text + padding
			}
		}
		if bars && forReading && i > 0 {
			cells = append(cells, strings.Repeat("█", int(math.Ceil(longestBar*table.Rows[i-1].Figures[2]/most))))
		}
		p.line(strings.TrimRight(strings.Join(cells, "  "), " "))
	}
}
