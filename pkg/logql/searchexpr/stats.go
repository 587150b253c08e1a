package searchexpr

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The functions of columns.
const (
	Count     = "count"
	Share     = "share"
	CountUniq = "count_uniq"
	Sum       = "sum"
	Min       = "min"
	Max       = "max"
	Avg       = "avg"
	FirstSeen = "first_seen"
	LastSeen  = "last_seen"
	// Percentile is written median, or with its number, as in p95.
	Percentile = "median"
)

var (
	functions  = []string{Count, Share, CountUniq, Sum, Min, Max, Avg, Percentile, FirstSeen, LastSeen}
	percentile = regexp.MustCompile(`^p(?:100|\d\d?(?:\.\d+)?)$`)
)

// Column is a figure of each group.
type Column struct {
	// Text is the column as it was written, without its name.
	Text string
	Name string
	// BareName is the place of the name if it follows without "as".
	BareName Span
	Func     string
	// Field is the argument, if that is a field. Count then counts the lines that have the field.
	Field string
	// Quantile is the rank of a Percentile, from 0 to 1.
	Quantile float64
	// If must all match a line that counts. It has the argument of Share.
	If []*Node
}

// ReadsNumbers reports whether the column summarizes the numbers of its field.
func (c *Column) ReadsNumbers() bool { return c.Field != "" && c.Func != Count && c.Func != CountUniq }

func (p *parser) stats(out *Pipes) {
	if p.take("by") {
		p.groups(out)
	}
	for more := true; more; more = p.take(",") {
		p.checkRoom(len(out.Columns), "stats", "columns")
		from := p.pos
		c := p.column()
		p.checkNewName(p.since(from).From, c.Name, out)
		out.Columns = append(out.Columns, c)
	}
	if out.By == nil && p.take("by") {
		p.groups(out)
	}
}

// top reads the pipe that counts, sorts and cuts.
func (p *parser) top(out *Pipes) {
	n := usualRows
	if next := p.peek(); next != "" && next[0] <= '9' {
		n = p.count()
	}
	p.take("by")
	p.groups(out)

	name := Count
	for slices.Contains(out.By, name) {
		name += "()"
	}
	out.Columns = []Column{{Text: Count, Name: name, Func: Count}}
	out.Steps = []Step{
		{Text: "sort " + Quote(name) + " desc", Sort: []SortKey{{Column: len(out.By), Descending: true}}},
		{Text: fmt.Sprint("limit ", n), Limit: n},
	}
}

func (p *parser) groups(out *Pipes) {
	p.items(func() {
		from := p.pos
		name := p.timeGroup(out)
		if name == "" {
			name = p.fieldName("list the fields to group by, as in: by route, method")
		}
		p.checkNewName(p.since(from).From, name, out)
		if out.By = append(out.By, name); len(out.By) > MaxGroups {
			p.fail(from, fmt.Sprintf("a table can be grouped by at most %d fields", MaxGroups), "")
		}
	})
}

func (p *parser) checkNewName(at int, name string, table *Pipes) {
	if slices.Contains(table.Names(), name) {
		p.fail(at, "two columns are named "+Phrase(name), "remove or rename one, as in: count() as n")
	}
}

func (p *parser) column() Column {
	word := p.peek()
	from := p.pos
	p.pos += len(word)
	if word != "" && p.take("=") {
		p.fail(from, `a column is named with "as", not with "="`,
			"put the name after the aggregate, as in: count() as "+Quote(word))
	}
	c := Column{Func: strings.ToLower(word), Quantile: 0.5}
	if percentile.MatchString(c.Func) {
		c.Quantile, _ = strconv.ParseFloat(c.Func[1:]+"e-2", 64)
		c.Func = Percentile
	}
	if c.Func == "dc" {
		c.Func = CountUniq
	}

	switch c.Func {
	case "quantile":
		p.quantile(&c)
	case Share:
		c.If = p.condition("share takes a condition, as in share(level>=error)")
	case Count, FirstSeen, LastSeen:
		if !p.take("(") || p.take(")") {
			break
		}
		if c.Func == Count && !p.take("*") {
			c.Field = p.fieldName("write count()")
		}
		p.expect(")", "write "+word+"(), or "+word+"() if (level>=error)")
	case CountUniq, Sum, Min, Max, Avg, Percentile:
		hint := "name one field, as in " + word + "(duration)"
		p.expect("(", hint)
		c.Field = p.fieldName(hint)
		p.expect(")", hint)
	default:
		p.fail(from, unknown("function", word), functionHint(c.Func, p.rest()))
	}
	if c.Func != Share && p.take("if") {
		c.If = p.condition(`"if" takes a condition, as in count() if (level>=error)`)
	}

	c.Text = strings.TrimSpace(p.Text[from:p.pos])
	c.Name = c.Text
	if marked := p.take("as"); marked || p.nameFollows(&c) {
		nameAt := p.pos
		c.Name = p.name("write " + c.Text + " as n")
		if !marked {
			c.BareName = p.since(nameAt)
		}
	}
	return c
}

// quantile reads the arguments of quantile(0.9, duration).
func (p *parser) quantile(c *Column) {
	const hint = "write quantile(0.9, duration) or p90(duration)"
	p.expect("(", hint)
	text := operand.FindString(p.rest())
	rank, err := strconv.ParseFloat(text, 64)
	if inRange := rank >= 0 && rank <= 1; err != nil || !inRange {
		p.fail(p.pos, "expected a number from 0 to 1", hint)
		return
	}
	p.pos += len(text)
	p.expect(",", hint)
	c.Func, c.Quantile, c.Field = Percentile, rank, p.fieldName(hint)
	p.expect(")", hint)
}

// nameFollows reports whether the name of a column follows without as. A forgotten comma or bar must not pass for one.
func (p *parser) nameFollows(c *Column) bool {
	ahead := *p
	word := strings.ToLower(ahead.peek())
	isOtherColumn := word != c.Func && slices.Contains([]string{Count, FirstSeen, LastSeen}, word)
	isKeyword := slices.Contains([]string{"by", "if", "asc", "desc", "head"}, word)
	if !strings.HasSuffix(c.Text, ")") || isOtherColumn || isKeyword || ahead.name("") == "" {
		return false
	}
	return ahead.pipeEnded() || ahead.take(",") || ahead.take("by")
}

// condition reads a search in parentheses.
func (p *parser) condition(hint string) []*Node {
	p.expect("(", hint)
	if strings.HasPrefix(p.rest(), "{") || p.ended() {
		p.fail(p.pos, "expected a term", hint)
	}
	p.prose = false
	nodes := p.sequence(false)
	p.expect(")", hint)
	return nodes
}
