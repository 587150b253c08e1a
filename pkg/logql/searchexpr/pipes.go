package searchexpr

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// The limits of the pipes of one search.
const (
	MaxPipes   = 8
	MaxColumns = 16
	MaxGroups  = 8
	MaxFields  = 32
)

// Pipes says what becomes of the lines of a search. With Columns or a Histogram the result is a table, and else lines.
type Pipes struct {
	// Written has each pipe without its bar.
	Written []Span

	// By has the fields that make the groups. They are the first columns of the table.
	By      []string
	Columns []Column
	// Interval, unless it is 0, divides the rows by time. By[TimeColumn] is then not a field, but names that column.
	Interval   time.Duration
	TimeColumn int
	// Histogram is the field whose numbers are counted in buckets.
	Histogram string
	// Steps apply to the rows of the table in their order.
	Steps []Step

	// SortBy is the field whose numbers order the lines. Limit is the number of lines, or 0 for all.
	SortBy     string
	Descending bool
	Limit      int
	// SortsByTime is set if SortBy is the timestamp, and not a field.
	SortsByTime bool

	// Fields, unless it is nil, has the columns of the result. Lines become a table of these.
	Fields []Chosen
}

// The names of the timestamp and the line in pipes. In quotes they are ordinary fields.
const (
	TimeName    = "_time"
	MessageName = "_msg"
)

// Chosen is an item of the pipe fields.
type Chosen struct {
	Name string
	// Builtin is set for TimeName and MessageName in a list of lines.
	Builtin bool
}

// IsTime reports whether a column, which is an index of Names, has the time intervals.
func (p *Pipes) IsTime(column int) bool { return p.Interval > 0 && column == p.TimeColumn }

// GroupFields returns By without the time column.
func (p *Pipes) GroupFields() []string {
	if p.Interval == 0 {
		return p.By
	}
	return slices.Concat(p.By[:p.TimeColumn], p.By[p.TimeColumn+1:])
}

// HasRows reports whether the result has rows, and not lines.
func (p *Pipes) HasRows() bool { return p.IsTable() || p.Fields != nil }

// IsTable reports whether the lines are aggregated.
func (p *Pipes) IsTable() bool { return p.Columns != nil || p.Histogram != "" }

// Names returns the names of all columns of the table.
func (p *Pipes) Names() []string {
	if p.Histogram != "" {
		return []string{"from", "to", Count}
	}
	names := slices.Clone(p.By)
	for i := range p.Columns {
		names = append(names, p.Columns[i].Name)
	}
	return names
}

// Step filters, sorts or cuts the rows of a table.
type Step struct {
	// Text is the pipe without its bar.
	Text string
	// Where must all hold for a row. With Any, one of them suffices.
	Where []Comparison
	Any   bool
	Sort  []SortKey
	Limit int
}

// SortKey orders rows by a column, which is an index of Pipes.Names.
type SortKey struct {
	Column     int
	Descending bool
}

// Comparison is a condition on a column, which is an index of Pipes.Names.
type Comparison struct {
	Span
	Column int
	Not    bool
	// Bound is nil if the cell must equal Text. For the time column it has only the operator.
	Bound *Bound
	Text  string
}

var (
	// bar begins the first pipe. Without the space it is a part of a word, as in a|b.
	bar = regexp.MustCompile(`^\|(?:\s|$)`)
	// token is a keyword, a number or a name without quotes.
	token = regexp.MustCompile(`^[\pL\d_@](?:[\pL\pM\pN_.@/-]|\[\*?\])*`)
	// columnName matches a name such as p95(took), which needs no quotes.
	columnName = regexp.MustCompile(`^[\w.]+\s*\((?:` + quoted + `|\([^()]*\)|[^"()])*\)`)
	relation   = regexp.MustCompile(`^(?:<>|!=|:?[<>]=?|[:=]=?)`)
	operand    = regexp.MustCompile(`^[^\s,|()]+`)
)

// take skips a mark or a keyword in any case, and reports whether it has followed.
func (p *parser) take(text string) bool {
	found := strings.HasPrefix(p.rest(), text)
	if token.MatchString(text) {
		found = strings.EqualFold(p.peek(), text) && len(p.peek()) == len(text)
	}
	if found {
		p.pos += len(text)
	}
	return found
}

// peek returns the token that follows, or "".
func (p *parser) peek() string { return token.FindString(p.rest()) }

func (p *parser) expect(text, hint string) {
	if !p.take(text) {
		p.fail(p.pos, "expected "+Phrase(text), hint)
	}
}

// since returns the span from an offset to the last byte that was read, without the white space around it.
func (p *parser) since(from int) Span {
	text := strings.TrimSpace(p.Text[from:p.pos])
	from += strings.Index(p.Text[from:], text)
	return Span{from, from + len(text)}
}

// pipeEnded reports whether nothing more belongs to the current pipe.
func (p *parser) pipeEnded() bool { return p.ended() || p.rest()[0] == '|' }

// name reads a name, with or without quotes.
func (p *parser) name(hint string) string {
	text := p.peek()
	if text == "" {
		text = phrase.FindString(p.rest())
	}
	if unquote(text) == "" {
		p.fail(p.pos, "expected a name", hint)
		return ""
	}
	p.pos += len(text)
	return unquote(text)
}

// fieldName is name for a field of the lines.
func (p *parser) fieldName(hint string) string {
	if advice := foreignFields[p.peek()]; advice != "" {
		p.fail(p.pos, Phrase(p.peek())+" cannot be used as a field here", advice)
	}
	return p.name(hint)
}

// items reads a list with commas, which may stand in parentheses.
func (p *parser) items(item func()) {
	parenthesized := p.take("(")
	for more := true; more; more = p.take(",") {
		item()
	}
	if parenthesized {
		p.expect(")", cmp.Or(bucketHint(p.rest()), "separate the names with commas"))
	}
}

// TextInPipe begins the error for text after a complete pipe. The web page then offers to move that text.
const TextInPipe = "unexpected text in the "

// pipes reads the pipes of a search. In a subsearch it stops before the pipe fields.
func (p *parser) pipes(inner bool) (out Pipes) {
	for !(inner && fieldsPipe.MatchString(p.rest())) && strings.HasPrefix(p.rest(), "|") {
		isStage := beginsStage(p.rest())
		p.take("|")
		word := p.peek()
		from := p.pos
		p.pos += len(word)
		name := strings.ToLower(word)
		if name == "head" {
			name = "limit"
		}
		makesTable := name == "stats" || name == "top" || name == "histogram"

		switch {
		case pipeForms[name] == "" && isStage:
			hint := "move it before them"
			if fieldAt(p.Text[from:]) != nil { // As a label filter, it would miss a field that no stage has extracted.
				hint = "to filter lines, put the condition " + PlaceOfTerms
			}
			p.fail(from, "a LogQL stage cannot follow a table, sort, limit or fields",
				hint+"; to filter the rows of a table, "+pipeForms["where"])
		case pipeForms[name] == "" && fieldAt(p.Text[from:]) != nil:
			p.fail(from, unknown("pipe", word), `put "where" before a condition, as in | where n>=100`)
		case pipeForms[name] == "":
			p.fail(from, unknown("pipe", word), pipeHint(name))
		case len(out.Written) == MaxPipes:
			p.fail(from, fmt.Sprintf("a search can have at most %d pipes", MaxPipes), "")
		case makesTable && out.Written != nil:
			p.fail(from, Phrase(name)+" must be the first pipe",
				"only stages and where can precede it, and only where, sort, limit and fields can follow it")
		case name == "stats":
			p.stats(&out)
		case name == "top":
			p.top(&out)
		case name == "histogram":
			parenthesized := p.take("(")
			out.Histogram = p.fieldName(pipeForms[name])
			if parenthesized {
				p.expect(")", pipeForms[name])
			}
		case name == "fields":
			p.fields(&out)
		case strings.EqualFold(word, "head") && p.pipeEnded():
			out.addLimit(usualRows)
		case name == "limit":
			out.addLimit(p.count())
		case out.IsTable():
			step := p.step(name, &out)
			step.Text = name + strings.TrimRightFunc(p.Text[from+len(word):p.pos], unicode.IsSpace)
			out.Steps = append(out.Steps, step)
		default:
			p.linePipe(name, from, &out)
		}

		if !p.pipeEnded() {
			p.fail(p.pos, TextInPipe+Phrase(name)+" pipe", restHint(name, p.rest()))
		}
		out.Written = append(out.Written, p.since(from))
	}
	return out
}

// usualRows is the limit of top and head without a number.
const usualRows = 10

func (p *Pipes) addLimit(n int) {
	if p.IsTable() {
		p.Steps = append(p.Steps, Step{Text: fmt.Sprint("limit ", n), Limit: n})
	} else if p.Limit == 0 || n < p.Limit {
		p.Limit = n
	}
}

func (p *parser) fields(out *Pipes) {
	out.Fields = nil
	p.items(func() {
		word := p.peek()
		from := p.pos
		var chosen Chosen
		switch names := out.Names(); {
		case out.IsTable():
			chosen.Name = names[p.columnOf(names)]
		case word == TimeName, word == MessageName:
			chosen = Chosen{Name: p.name(""), Builtin: true}
		default:
			chosen.Name = p.fieldName(pipeForms["fields"])
		}
		if slices.ContainsFunc(out.Fields, func(other Chosen) bool { return other.Name == chosen.Name }) {
			p.fail(from, "two columns are named "+Phrase(chosen.Name), "remove one")
		}
		if out.Fields = append(out.Fields, chosen); len(out.Fields) > MaxFields {
			p.fail(from, fmt.Sprintf(`"fields" can have at most %d names`, MaxFields), "")
		}
	})
}

// linePipe reads a pipe that follows no table.
func (p *parser) linePipe(name string, from int, out *Pipes) {
	switch {
	case name == "where":
		p.fail(from, `"where" cannot filter lines after sort, limit or fields`,
			"move it before them, but after any stages")
	case out.SortBy != "" || out.Limit > 0:
		p.fail(from, "lines can be sorted only once, and before any limit",
			"write something like | sort duration desc | limit 10")
	default:
		out.Descending = p.sortKeys(func() int {
			if out.SortBy != "" {
				p.fail(p.pos, "lines can be sorted by only one field", pipeForms[name])
			}
			out.SortBy, out.SortsByTime = TimeName, p.take(TimeName)
			if !out.SortsByTime {
				out.SortBy = p.fieldName(pipeForms[name])
			}
			return 0
		})[0].Descending
	}
}

func (p *parser) step(name string, table *Pipes) Step {
	if name == "sort" {
		return Step{Sort: p.sortKeys(func() int { return p.columnOf(table.Names()) })}
	}

	step := Step{Where: []Comparison{p.comparison(table)}}
	for !p.pipeEnded() {
		from := p.pos
		or := p.take("or")
		_ = or || p.take("and") || p.take(",")
		if len(step.Where) > 1 && or != step.Any {
			// OR binds tighter in a search, but AND does in the where of other products.
			p.fail(from, `one "where" cannot mix AND and OR`,
				"use one pipe for each, as in | where a>1 | where b>2 OR c>3")
		}
		step.Any = or
		p.checkRoom(len(step.Where), "where", "comparisons")
		step.Where = append(step.Where, p.comparison(table))
	}
	return step
}

// checkRoom fails if a pipe that has so many items cannot have another one.
func (p *parser) checkRoom(n int, pipe, items string) {
	if n >= MaxColumns {
		p.fail(p.pos, fmt.Sprintf("%q can have at most %d %s", pipe, MaxColumns, items), "")
	}
}

// count reads a number of rows or lines.
func (p *parser) count() int {
	text := p.peek()
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil || n < 1 {
		p.fail(p.pos, "expected a whole number above 0", "write something like | limit 10, or | top 10 customer")
		return 1
	}
	p.pos += len(text)
	return int(n)
}

// sortKeys returns at least one key. column reads the name of a key.
func (p *parser) sortKeys(column func() int) (keys []SortKey) {
	descending := func() bool { return !p.take("asc") && p.take("desc") }
	p.take("by")
	parenthesized := strings.HasPrefix(p.rest(), "(")
	p.items(func() {
		p.checkRoom(len(keys), "sort", "columns")
		minus := !p.take("+") && p.take("-") // Splunk
		keys = append(keys, SortKey{Column: column(), Descending: descending() || minus})
	})
	if parenthesized && descending() {
		for i := range keys {
			keys[i].Descending = !keys[i].Descending
		}
	}
	return keys
}

// columnOf reads one of some names, and returns its index.
func (p *parser) columnOf(names []string) int {
	name := columnName.FindString(p.rest())
	from := p.pos
	if p.pos += len(name); name == "" {
		name = p.name(columnHint("", names))
	}

	i := slices.Index(names, name)
	if i < 0 && binCall.MatchString(name) {
		i = slices.Index(names, TimeName)
	}
	if i < 0 { // count is also the name of count().
		plain := strings.NewReplacer("()", "", "(*)", "", " ", "").Replace
		i = slices.IndexFunc(names, func(other string) bool { return plain(other) == plain(name) })
	}
	if i < 0 {
		p.fail(from, unknown("column", name), columnHint(name, names))
	}
	return max(i, 0)
}

func (p *parser) comparison(table *Pipes) Comparison {
	from := p.pos
	c := Comparison{Column: p.columnOf(table.Names())}
	op := relation.FindString(p.rest())
	p.pos += len(op)
	text := phrase.FindString(p.rest())
	literal := text != ""
	if !literal {
		text = operand.FindString(p.rest())
	}

	c.Text = unquote(text)
	c.Not = op == "!=" || op == "<>"
	bound := Bound{Op: "=="}
	if !c.Not && strings.ContainsAny(op, "<>") {
		bound.Op = strings.TrimPrefix(op, ":")
	}
	number := c.Text
	if percent, ok := strings.CutSuffix(number, "%"); ok {
		number = percent + "e-2"
	}
	var isNumber bool
	bound.Quantity, isNumber = ParseQuantity(number)
	_, isDecimal := ParseDecimal(text)
	comparesText := c.Column < len(table.By) && bound.Op == "==" && !isDecimal
	isPattern := !literal && (strings.ContainsAny(text, "*~\"'`[") || classOf.MatchString(text))

	switch {
	case op == "" || text == "":
		p.fail(p.pos, "expected a comparison", pipeForms["where"])
	case isPattern:
		p.fail(p.pos, `after a table, "where" does not support wildcards or patterns`,
			"use them "+PlaceOfTerms+"; to match this exact text, put it in double quotes")
	case table.IsTime(c.Column):
		p.pos += len(text)
		c.Bound = &Bound{Op: bound.Op}
	case comparesText:
		p.pos += len(text)
	case !isNumber:
		p.fail(p.pos, "expected a number, a duration or a size", pipeForms["where"])
	default:
		p.pos += len(text)
		c.Bound = &bound
	}
	c.Span = p.since(from)
	return c
}
