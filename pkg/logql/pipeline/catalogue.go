package pipeline

import (
	"bytes"
	"math/bits"
	"slices"
	"sync"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/jsonscan"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
)

const (
	// maxFields bounds the fields of a parser in the catalogue of a block, and maxFieldName the length of their names
	// and paths. Beyond them the catalogue is partial.
	maxFields    = 1024
	maxFieldName = 256
	// A block gets columns of logfmt if at least one line in logfmtShare is written in logfmt. In other blocks the
	// parser would cost ingest much, and find little.
	logfmtShare = 8
	// A field of text loses its column once it has identifierValues values, and nearly each line has brought a new one.
	identifierValues = 128
	// pricedValueBytes is the most that a value adds to the price of its column. Long values, such as the names of
	// browsers, mostly recur in the other blocks of the chunk, and compression then removes them.
	pricedValueBytes = 32
)

// Catalogue runs the parsers json and logfmt on the entries [from, to) of a decoded block, and returns the fields that
// they find. The cheapest fields get columns, of room bytes together.
//
// These are the parsers of queries, and they run as they do for the cache of columns. So column_shape.go also argues
// why these columns give the results of the lines.
func Catalogue(cpu *cpupool.Slot, b *chunk.Batch, from, to, room int) (out skipindex.Catalogue) {
	objects, logfmt, pairs := 0, 0, false
	for i := from; i < to; i++ {
		line := b.Line(i)
		if isObject(line) {
			objects++
		} else if isLogfmt(line) {
			logfmt++
		}
		pairs = pairs || hasPairs(line)
	}
	out.Coverage = [skipindex.Parsers]skipindex.Coverage{skipindex.Listed, skipindex.Complete}
	if pairs && logfmt*logfmtShare < to-from {
		out.Coverage[skipindex.Logfmt] = skipindex.Listed
	}
	if objects+logfmt == 0 {
		return out
	}
	c := collectors.Get().(*collector)
	defer collectors.Put(c)
	c.used, c.room = 0, room
	if objects > 0 {
		c.collectJSON(cpu, b, from, to)
		out.Coverage[skipindex.JSON] = c.coverage(skipindex.Complete)
	}
	if logfmt > 0 {
		c.collectLogfmt(cpu, b, from, to, out.Coverage[skipindex.Logfmt])
		out.Coverage[skipindex.Logfmt] = c.coverage(out.Coverage[skipindex.Logfmt])
	}
	out.Fields = c.finish(to-from, out.Coverage)
	return out
}

// isObject reports whether the JSON parser looks for fields in a line.
func isObject(line []byte) bool {
	i := jsonscan.Blanks(line, 0)
	return i < len(line) && line[i] == '{'
}

func isLogfmt(line []byte) bool { return logline.FormatOf(line) == logline.Logfmt }

// hasPairs reports whether the logfmt parser may find a value in a line.
func hasPairs(line []byte) bool { return bytes.IndexByte(line, '=') >= 0 }

// collector gathers the fields that the parsers find in the lines of a block.
type collector struct {
	// fields[:used] are those of the block. The others are kept for their memory.
	fields []*collected
	used   int
	room   int
	column []byte

	// The remaining fields belong to the current parser.
	parser skipindex.Parser
	s      *Stream
	byName map[string]*collected
	bySlot []*collected
	// overflow is set if a field was left out.
	overflow bool
}

var collectors = sync.Pool{New: func() any { return &collector{byName: map[string]*collected{}} }}

// collected is a field of a block.
type collected struct {
	skipindex.Field
	slot   *slot
	values column.Builder
	// decimals is the encoded column, if decimals are shorter than the dictionary.
	decimals []byte
	// located is set once Path is known.
	located bool
	// closed is set if the field gets no column.
	closed bool
}

// begin returns a parser that reports each of its keys to the collector.
func (c *collector) begin(cpu *cpupool.Slot, p skipindex.Parser) boundStage {
	c.parser, c.overflow, c.bySlot = p, false, c.bySlot[:0]
	c.s = newStream(&Pipeline{sample: true}, labels.EmptyLabels()).WithSlot(cpu)
	clear(c.byName)
	h := parserHints{columns: true, collector: c}
	if p == skipindex.JSON {
		return newJSONParser(h)(c.s)
	}
	return (&logfmtParser{hints: h}).bind(c.s)
}

func (c *collector) collectJSON(cpu *cpupool.Slot, b *chunk.Batch, from, to int) {
	process := c.begin(cpu, skipindex.JSON)
	var problems *collected
	for i := from; i < to && c.parse(process, b.Line(i)); i++ {
		c.addValues(i-from, true)
		if problem := c.s.problem(b.Line(i), true); problem != "" {
			if problems == nil {
				problems = c.newField(skipindex.Problems)
			}
			problems.values.Set(i-from, problem)
		}
	}
}

// collectLogfmt parses the lines that are written in logfmt, or all lines if the coverage is to be complete.
func (c *collector) collectLogfmt(cpu *cpupool.Slot, b *chunk.Batch, from, to int, coverage skipindex.Coverage) {
	process, wanted := c.begin(cpu, skipindex.Logfmt), isLogfmt
	if coverage == skipindex.Complete {
		wanted = hasPairs
	}
	for i := from; i < to; i++ {
		if line := b.Line(i); wanted(line) && c.parse(process, line) {
			c.addValues(i-from, !isObject(line))
		}
	}
}

// parse runs a parser on a line. It reports false if the query has ended.
func (c *collector) parse(process boundStage, line []byte) bool {
	if !c.s.cpu.Work(stageCost + len(line)) {
		c.overflow = true
		return false
	}
	c.s.begin(0, nil)
	process(line)
	return true
}

func (c *collector) coverage(whole skipindex.Coverage) skipindex.Coverage {
	if c.overflow {
		return whole.WithoutSome()
	}
	return whole
}

// field returns the field of a name, nil if it is left out.
func (c *collector) field(name string) *collected {
	if f := c.byName[name]; f != nil || isErrorLabel(name) {
		return f
	}
	if len(c.byName) == maxFields || len(name) > maxFieldName {
		c.overflow = true
		return nil
	}
	f := c.newField(name)
	f.slot = c.s.pin(name)
	c.byName[name], c.bySlot = f, append(c.bySlot, f) // Only the collector makes slots, so their IDs count up with it.
	return f
}

func (c *collector) newField(name string) *collected {
	if c.used == len(c.fields) {
		c.fields = append(c.fields, new(collected))
	}
	f := c.fields[c.used]
	c.used++
	f.values.Reset()
	*f = collected{values: f.values}
	f.Parser, f.Name = c.parser, name
	return f
}

// key implements extractor.key.
func (c *collector) key(name string) key {
	if f := c.field(name); f != nil {
		return key{plain: f.slot, wantPlain: true}
	}
	return key{skip: true}
}

// locate records that the keys of a path lead to the field.
func (f *collected) locate(path string) {
	if path == f.Name {
		path = ""
	}
	f.Irregular = f.Irregular || f.located && path != f.Path
	if !f.located {
		f.Path, f.located = path, true
	}
}

// holds records that a line has an array or an object at the field's path. f may be nil.
func (f *collected) holds(kind skipindex.FieldKind) {
	if f != nil {
		f.Kind, f.Irregular = f.Kind.With(kind), true
	}
}

// settled reports whether further values would change nothing. f may be nil.
func (f *collected) settled() bool { return f != nil && f.closed && f.Kind == skipindex.String }

// addValues adds the labels that the parser has found in an entry. Only lines of the parser's own format give a field
// its kind.
func (c *collector) addValues(entry int, own bool) {
	for _, sl := range c.s.touched {
		if sl.val == "" {
			continue
		}
		f := c.bySlot[sl.id]
		f.Lines++
		if !f.closed && !f.values.Set(entry, sl.val) && f.Kind != skipindex.NoKind {
			continue
		}
		if own && f.Kind != skipindex.String {
			f.Kind = f.Kind.With(KindOf(sl.val))
		}
		n := f.values.Values()
		// Numbers have bounds, and take less room as decimals than in the dictionary.
		f.closed = f.closed || !f.Kind.IsNumber() && f.values.DictionaryBytes() > c.room*3/4 ||
			f.Kind == skipindex.String && n >= identifierValues && n > f.Lines-f.Lines/32
	}
}

// finish returns the fields, with the bounds of numbers and the columns that fit.
func (c *collector) finish(entries int, coverage [skipindex.Parsers]skipindex.Coverage) []skipindex.Field {
	fields := slices.DeleteFunc(slices.Clone(c.fields[:c.used]), func(f *collected) bool {
		return f.Parser == skipindex.Logfmt && f.Lines == 0 // a key whose values are empty
	})
	for _, f := range fields {
		f.closed = f.closed || coverage[f.Parser] < skipindex.Complete
		if f.Kind.IsNumber() && !f.closed {
			f.setBounds(entries)
			f.decimals = f.values.Decimals(entries)
		}
	}
	size := func(f *collected, dictionary int) int {
		if f.Name == skipindex.Problems {
			return 0
		}
		if f.decimals != nil {
			return len(f.decimals)
		}
		return dictionary + f.Lines*bits.Len(uint(f.values.Values()-1))/8 + entries/64
	}
	price := func(f *collected) skipindex.ColumnPrice {
		return skipindex.ColumnPrice{
			Bytes:       size(f, min(f.values.DictionaryBytes(), pricedValueBytes*f.values.Values())),
			Lines:       f.Lines,
			Measurement: skipindex.IsMeasurement(f.Name, f.Kind, f.Extremes[0]),
		}
	}
	slices.SortStableFunc(fields, func(x, y *collected) int { return skipindex.ComparePrices(price(x), price(y)) })
	out, room := make([]skipindex.Field, len(fields)), c.room
	for i, f := range fields {
		f.Values = f.values.Values()
		if !f.closed && f.Values > 0 && size(f, f.values.DictionaryBytes()) <= room {
			if f.Column = f.decimals; f.Column == nil {
				c.column = f.values.Append(c.column[:0], entries)
				f.Column = bytes.Clone(c.column)
			}
			room -= len(f.Column)
		}
		out[i] = f.Field
	}
	return out
}
