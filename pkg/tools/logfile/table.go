package logfile

import (
	"bytes"
	"errors"
	"io"
	"slices"

	"logstore/pkg/format/logline"
)

// table describes a text in the format of RFC 4180, with commas, semicolons or tabs between its cells.
type table struct {
	sep     byte
	columns int
	// named is set if the table has a header.
	named bool
	// layout is the column of the times, if a column has nothing else.
	layout layout
}

// nextCell returns the cell at the beginning of a record, without its quotes, and the rest after the separator, which
// is nil after the last cell. open is set if the record ends within the quotes.
func nextCell(record []byte, sep byte) (cell, rest []byte, open bool) {
	end := 0
	if len(record) > 0 && record[0] == '"' {
		for end = 1; end < len(record) && (record[end] != '"' || bytes.HasPrefix(record[end:], []byte(`""`))); end++ {
			if record[end] == '"' {
				end++
			}
		}
		if end == len(record) {
			return record[1:], nil, true
		}
	}
	plain, rest, _ := bytes.Cut(record[end:], []byte{sep})
	if end > 0 {
		return record[1:end], rest, false
	}
	return plain, rest, false
}

// countCells returns the number of cells of a record, and whether its last cell lacks the closing quote.
func countCells(record []byte, sep byte) (n int, open bool) {
	for ; record != nil; n++ {
		_, record, open = nextCell(record, sep)
	}
	return n, open
}

// cellAt returns a cell of a record without blanks around it, and the rest after it.
func cellAt(record []byte, sep byte, column int) (cell, rest []byte) {
	for range column + 1 {
		cell, record, _ = nextCell(record, sep)
	}
	return bytes.TrimSpace(cell), record
}

// scanCell reports whether a cell is a timestamp, or a date whose time of day is the next cell, and reads it.
func scanCell(record []byte, sep byte, column int, order DateOrder, s *logline.Stamp) bool {
	cell, rest := cellAt(record, sep, column)
	if n := s.Scan(cell, order); n > 0 {
		return n == len(cell)
	}
	clock, _ := cellAt(rest, sep, 0)
	if len(cell) < len("1/1/25") || len(cell) > len("September 14, 2025") || bytes.IndexByte(clock, ':') < 0 {
		return false
	}
	both := slices.Concat(cell, []byte{' '}, clock)
	return s.Scan(both, order) == len(both)
}

// tableSample is the number of records by which a table is recognized.
const tableSample = 200

// detectTable returns the table that the lines are, and its first records, or nil.
func detectTable(lines [][]byte, order DateOrder) (*table, [][]byte) {
	var best *table
	var sample [][]byte
	for _, sep := range []byte(",;\t") {
		records := recordsOf(lines, sep, tableSample)
		t := tableOf(records, sep, order)
		if t != nil && (best == nil || t.columns > best.columns) {
			best = t
		}
	}
	if best != nil {
		sample = recordsOf(lines, best.sep, len(lines))
	}
	return best, sample
}

// recordsOf joins the lines of cells with line ends, for up to limit records.
func recordsOf(lines [][]byte, sep byte, limit int) (records [][]byte) {
	var record []byte
	for _, line := range lines {
		if len(records) == limit {
			break
		}
		if record == nil {
			record = slices.Clip(line)
		} else if record = append(append(record, '\n'), line...); bytes.IndexByte(line, '"') < 0 {
			continue
		}
		if _, open := countCells(record, sep); !open {
			if len(bytes.Trim(record, " \t,;")) > 0 {
				records = append(records, record)
			}
			record = nil
		}
	}
	return records
}

// tableOf returns the table of the records, or nil if they are none. A few records, such as a title, may have another
// number of cells. Without a header, a table needs a column of written times, and a separator other than the tab of
// many loggers.
func tableOf(records [][]byte, sep byte, order DateOrder) *table {
	byColumns := map[int][][]byte{}
	t := &table{sep: sep}
	for _, record := range records {
		n, _ := countCells(record, sep)
		if n == 2 && record[0] == '\t' {
			continue // An indented line, such as a frame of a stack trace.
		}
		if byColumns[n] = append(byColumns[n], record); n > 1 && len(byColumns[n]) > len(byColumns[t.columns]) {
			t.columns = n
		}
	}
	rows := byColumns[t.columns]
	if len(rows) == 0 || len(rows)*2 < len(records) || len(records)-len(rows) > max(3, len(records)/10) {
		return nil
	}
	var header []byte
	if t.named = len(rows) > 1 && t.isHeader(rows[0]); t.named {
		header, rows = rows[0], rows[1:]
	}
	t.layout = t.timeColumn(header, rows, order)
	if !t.named && (t.layout.place == nowhere || sep == '\t' || t.cutsFraction(rows, order)) {
		return nil
	}
	return t
}

// isHeader reports whether the cells of a record could be the names of columns.
func (t *table) isHeader(record []byte) bool {
	var s logline.Stamp
	if _, end := nextStamp(record, 0, OrderUnknown, &s); end > 0 {
		return false
	}
	for column := range t.columns {
		if cell, _ := cellAt(record, t.sep, column); len(cell) > 64 || len(cell) > 0 && isDigit(cell[0]) {
			return false
		}
	}
	return true
}

// isRow reports whether a record has a cell for each column.
func (t *table) isRow(record []byte) bool {
	n, _ := countCells(record, t.sep)
	return n >= t.columns
}

// timeColumn returns the column in which most rows have a timestamp. Of several, it prefers a column whose name says
// that it has the time, and then written times. A column of numbers needs such a name.
func (t *table) timeColumn(header []byte, rows [][]byte, order DateOrder) (best layout) {
	bestRank := 0
	for column := range min(t.columns, searched) {
		written, numbers := 0, 0
		for _, row := range rows {
			var s logline.Stamp
			switch {
			case !scanCell(row, t.sep, column, order, &s):
			case s.Epoch:
				numbers++
			case s.Month != 0:
				written++
			}
		}
		name, _ := cellAt(header, t.sep, column)
		rank := 2 * (len(timeKeys) + 1 - keyRank(string(name)))
		switch {
		case written*2 > len(rows):
			rank++
		case numbers*2 <= len(rows) || rank == 0:
			continue
		}
		if rank > bestRank {
			best, bestRank = layout{place: atCell, sep: t.sep, count: column}, rank
		}
	}
	return best
}

// cutsFraction reports whether the separator after the times is rather their decimal comma: three digits follow it in
// each row with a time, and they are not the status codes of HTTP.
func (t *table) cutsFraction(rows [][]byte, order DateOrder) bool {
	statuses := true
	for _, row := range rows {
		cell, rest := cellAt(row, t.sep, t.layout.count)
		if !scanCell(row, t.sep, t.layout.count, order, new(logline.Stamp)) {
			continue // A line of a trace may have a comma, too.
		}
		next, _ := cellAt(rest, t.sep, 0)
		digits := len(next) - len(bytes.TrimLeft(next, "0123456789"))
		if t.sep != ',' || digits != 3 || bytes.HasSuffix(cell, []byte("Z")) {
			return false
		}
		statuses = statuses && len(next) == 3 && next[0] >= '2' && next[0] <= '5' && next[1] <= '2'
	}
	return !statuses
}

// nextRecord returns the next line, or in a table all lines of the next record, and the number of its first line.
func (r *Reader) nextRecord() (record []byte, number int, err error) {
	for {
		line, err := r.lines.next()
		if r.table == nil {
			return line, r.lines.number, err
		}
		open := r.openRecord != nil
		switch {
		case err != nil && (!open || !errors.Is(err, io.EOF)):
			return nil, 0, err
		case err != nil:
		case !open:
			if _, open = countCells(line, r.table.sep); !open {
				return line, r.lines.number, nil
			}
			r.openRecord, r.openNumber = bytes.Clone(line), r.lines.number
			continue
		case r.isWholeRecord(line) || len(r.openRecord)+len(line) >= r.opts.MaxText:
			r.lines.unread() // The closing quote is missing. It must not cost the records that follow.
		default:
			r.openRecord = append(append(r.openRecord, '\n'), line...)
			if bytes.IndexByte(line, '"') < 0 {
				continue
			}
			if _, open = countCells(r.openRecord, r.table.sep); open {
				continue
			}
		}
		record, r.openRecord = r.openRecord, nil
		return record, r.openNumber, nil
	}
}

// isWholeRecord reports whether a line has all cells of a record and its time, and does not close a quote.
func (r *Reader) isWholeRecord(line []byte) bool {
	var s logline.Stamp
	n, open := countCells(line, r.table.sep)
	return n == r.table.columns && !open && bytes.Count(line, []byte{'"'})%2 == 0 && r.layout.find(line, r.order, &s)
}
