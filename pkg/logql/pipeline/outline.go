package pipeline

import (
	"strings"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
)

// outline is what skip indexes keep of the reading of a line: the letter of its format, and the status of its request
// if it has one, as in "t502".
type outline string

// outlineVersion names the rules of package logline by which outlines were made. Stored outlines of another version are
// not used. Change it whenever a line gets another format or status.
const outlineVersion = "1"

func appendOutline(dst []byte, r *logline.Reader, line []byte) []byte {
	dst = append(dst, byte(logline.FormatOf(line)))
	if request, ok := r.Request(line, logline.Status); ok {
		dst = request.Append(dst, logline.Status)
	}
	return dst
}

func (o outline) is(format logline.Format) bool {
	return strings.IndexByte(string(o), byte(format)) == 0
}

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
	// requests is set if some line has a request, and others if some has none.
	requests bool
	others   bool
}

func outlineOf(b *skipindex.Block) (out blockOutline) {
	var c skipindex.Column
	column := b.Outlines(outlineVersion)
	if _, ok := c.DecodeValues(column); !ok {
		return out
	}

	out.column = column
	for _, value := range c.Values {
		o := outline(value)
		out.json = out.json || o.is(logline.JSON)
		out.logfmt = out.logfmt || o.is(logline.Logfmt)
		out.text = out.text || o.is(logline.Text)
		out.requests = out.requests || o.status() != ""
		out.others = out.others || o.status() == ""
	}
	return out
}
