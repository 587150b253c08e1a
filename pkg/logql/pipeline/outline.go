package pipeline

import (
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
)

// outline is what skip indexes keep of the reading of a line: the letter of its format, and the status of its request
// if it has one, as in "t502". The letter is a capital if the line is irregular (logline.IsIrregular).
type outline string

// outlineVersion names the rules of package logline by which outlines were made. Change it whenever a line gets another
// outline or other fields.
const outlineVersion = "4"

// olderVersion has wrong statuses for misreadLines. Its outlines are used all the same: nothing rebuilds them, so each
// count of errors would otherwise read all lines that the releases 0.8.0 to 0.14.0 have stored.
const olderVersion = "3"

// smallLetter is the bit in which the letter of a regular line differs from that of an irregular one.
const smallLetter = 'a' - 'A'

func appendOutline(dst []byte, r *logline.Reader, line []byte) []byte {
	format := logline.FormatOf(line)
	letter := byte(format)
	if logline.IsIrregular(line, format) {
		letter &^= smallLetter
	}

	dst = append(dst, letter)
	if request, ok := r.Request(line, logline.Status); ok {
		dst = request.Append(dst, logline.Status)
	}
	return dst
}

func (o outline) is(format logline.Format) bool { return o != "" && o[0]|smallLetter == byte(format) }

func (o outline) isRegular() bool { return o != "" && o[0]&smallLetter != 0 }

// isRegularLogfmt reports whether the logfmt parser finds the fields of the line.
func (o outline) isRegularLogfmt() bool { return o.isRegular() && o.is(logline.Logfmt) }

// status is empty for a line without a request, and unread if there is no outline.
func (o outline) status() string {
	if o == "" {
		return unread
	}
	return string(o[1:])
}

// Outlines returns the entry of a catalogue with the outlines of all lines of a decoded block.
func Outlines(b *chunk.Batch) skipindex.Field {
	c := collectors.Get().(*collector)
	defer collectors.Put(c)
	c.used = 0
	values := &c.newField(skipindex.Problems).values

	var reader logline.Reader
	for i := range b.Len() {
		c.column = appendOutline(c.column[:0], &reader, b.Line(i))
		values.Set(i, text(c.column))
	}
	return skipindex.Field{
		FieldName: skipindex.OutlinesName(outlineVersion),
		Lines:     b.Len(),
		Values:    values.Values(),
		Column:    values.Append(nil, b.Len()),
	}
}

// blockOutline sums up the outlines of a block.
type blockOutline struct {
	// column is nil if the skip index has none. Then no other field is set.
	column []byte
	// These say whether some line has the format.
	json   bool
	logfmt bool
	text   bool
	// irregular is set if some line may be irregular, and regularLogfmt if some line of logfmt is known not to be.
	irregular     bool
	regularLogfmt bool
	// requests is set if some line may have a request, and others if some may have none.
	requests bool
	others   bool
	// stale is set if the statuses in the column may be wrong. The formats are right all the same.
	stale bool
}

func outlineOf(b *skipindex.Block) (out blockOutline) {
	var c column.Column
	encoded := b.Outlines(outlineVersion)
	isCurrent := encoded != nil
	if !isCurrent {
		encoded = b.Outlines(olderVersion)
	}
	if !c.DecodeValues(encoded) {
		return blockOutline{}
	}

	out.column = encoded
	for _, value := range c.Values {
		o := outline(value)
		out.json = out.json || o.is(logline.JSON)
		out.logfmt = out.logfmt || o.is(logline.Logfmt)
		out.text = out.text || o.is(logline.Text)
		regular := o.is(logline.JSON) || o.isRegular()
		out.irregular = out.irregular || !regular
		out.regularLogfmt = out.regularLogfmt || (regular && o.is(logline.Logfmt))
		out.requests = out.requests || o.status() != ""
		out.others = out.others || o.status() == ""
	}
	if !isCurrent && out.looksMisread(b.Entries) && b.MayContain(misreadLines) {
		out.stale = true
		out.requests = true
		out.others = true
	}
	return out
}

// mayJoinValues reports whether a color code or a full-width mark may touch a value in some line of a block.
func mayJoinValues(b *skipindex.Block) bool {
	o := outlineOf(b)
	return o.column == nil || o.irregular
}

// misreadLines holds for nearly each block with lines whose status is wrong in outlines of version 3. Each text
// costs a zone of the filters, so Squid's rarer codes are left out.
var misreadLines = []skipindex.Predicate{{
	skipindex.Text("Request finished HTTP/", false),
	skipindex.Text(" HIER_DIRECT/", false),
	skipindex.Text(" HIER_NONE/", false),
	skipindex.Text(" TCP_MISS/", false),
}}

// looksMisread spares most blocks the reading of their filter. Squid's lines are text, of which few seemed to have a
// request, and the requests of ASP.NET Core stand among other lines. A few lines show neither.
func (o *blockOutline) looksMisread(entries int) bool {
	const few = 8
	return (o.text || o.requests) && (o.others || entries < few)
}

func isStale(b skipindex.Block) bool { return b.Outlines(outlineVersion) == nil && outlineOf(&b).stale }
