package search

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"logstore/internal/didyoumean"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
)

// A term that was meant otherwise need not leave the result empty: it may be negated, be one of several alternatives,
// or match some of the lines that were meant. The checks of this file therefore ignore the sign of a term. They look
// for a line that another reading of the term would match, and that the term does not.
//
// Most searches have no such line, and proving that must not cost much more than the search. So a check reads only the
// time range of the first lines, unless these lines give it a reason to read all of it.

// maxChecked bounds the values and words of a search that get lookups of their own.
const maxChecked = 16

// checkTerms adds the notes on the terms that were likely meant otherwise.
func (a *adviser) checkTerms() {
	nodes := a.search.Nodes
	services := sync.OnceValue(func() []string { return a.labelValues(searchexpr.ServiceName) })
	left := maxChecked
	for i, n := range nodes {
		a.checkServiceWord(n, services)

		others := slices.Clip(slices.Delete(a.search.Texts(nodes), i, i+1))
		leaves := distinctLeaves(n)
		for _, leaf := range leaves {
			t := leaf.Term
			if t == nil && leaf.Not && left > 0 {
				left--
				a.checkNegatedWord(leaf, others)
			}
			for k := 0; t != nil && k < len(t.Tests) && left > 0; k++ {
				left--
				c := check{adviser: a, term: t, test: &t.Tests[k], others: others, negated: n.Not || leaf.Not}
				c.optional = c.negated || len(leaves) > 1 || len(t.Tests) > 1
				c.run()
			}
		}
	}
}

// glance returns the lookups for a check without a reason: they read only the time range of the first lines. Their
// errors get no note, since a limit may refuse the other reading of a term that is perfectly right.
func (a *adviser) glance() *lookups {
	l := a.lookups
	l.interval = a.first.searched
	return &l
}

func (a *adviser) checkServiceWord(n *searchexpr.Node, services func() []string) {
	if len(n.Words) != 1 {
		return
	}
	word := n.Words[0][0]
	isBare := searchexpr.Quote(word) == word && strings.HasSuffix(a.text(n.Span), word)
	if isBare && len(services()) > 1 && slices.Contains(services(), word) {
		a.note("%q is searched for as a word. It is also the name of a service.", word)
		a.suggest(searchexpr.Span{From: n.To - len(word), To: n.To}, "service:"+word)
	}
}

// checkNegatedWord looks for lines that have the word with its sign, as in "rm -rf" or "404 NOT FOUND".
func (a *adviser) checkNegatedWord(n *searchexpr.Node, others []string) {
	text := a.text(n.Span)
	expr := `(?:^|[^\pL\w-])` + regexp.QuoteMeta(text)
	if !strings.HasPrefix(text, "NOT") { // "not found" is prose, but -xmx may stand for -Xmx2g.
		expr = "(?i)" + expr
	}
	if a.glance().lineWith(expr, append(others, searchexpr.Phrase(text))...) != "" {
		a.note("%s", searchexpr.NegationNote(text))
		a.suggest(n.Span, searchexpr.Phrase(text))
	}
}

// check examines one value of a term.
type check struct {
	*adviser
	term *searchexpr.Term
	test *searchexpr.Test
	// others are the other terms that a line must match.
	others []string
	// optional is set if the search can find lines although the test matches none.
	optional bool
	negated  bool
}

func (c *check) name() string { return c.text(c.term.NameSpan) }

// alone returns the search for the lines that pass the test.
func (c *check) alone() string {
	if c.test.Any {
		return c.name() + ":*"
	}
	return c.name() + c.test.Op + c.text(c.test.Span)
}

// failing returns the terms for the lines that match the rest of the search and some more terms, but fail the term.
func (c *check) failing(more ...string) []string {
	each := *c
	for i := range min(len(c.term.Tests), maxChecked) {
		each.test = &c.term.Tests[i]
		more = append(more, "NOT "+each.alone())
	}
	return slices.Concat(c.others, more)
}

func (c *check) run() {
	found := len(c.first.lines) > 0
	if c.test.Bounds != nil && c.term.IsField() {
		c.checkNumbers()
		if c.term.IsDuration() {
			look := c.glance()
			if len(c.others) == 0 {
				look.interval = c.interval // Without other terms, a sample ends at its first lines.
			}
			// A bare number in the search is compared with bare numbers as they are.
			c.checkDurations(*look, c.others, c.test.Bounds[0].Unit == searchexpr.Duration)
		}
	}

	if found && c.optional && c.isSuspect(c.values()) && !c.finds(c.alone()) {
		c.note("Nothing in this time range matches %s. %s", c.alone(), c.explainTerm(c.term, c.test, nil))
		return
	}
	c.checkHiddenField()

	isPort := c.term.Kind == searchexpr.Service && c.test.Number != nil
	inLines := c.term.IsField() && !c.first.labels[c.term.Typed]
	hasOneValue := c.test.Op == ":" && (isText(c.test) || c.test.Number != nil) && len(c.test.Text) <= maxLooseText
	if !hasOneValue || (!inLines && !isPort) {
		return
	}
	c.checkAsText()
	if found && isText(c.test) {
		c.checkLooseMatch()
	}
}

// values returns some of the values that the name has, whether or not they pass the test.
func (c *check) values() []string {
	seen := c.first.values[c.term.Typed]
	switch kind := c.term.Kind; {
	case kind == searchexpr.Service || kind == searchexpr.StreamLabel:
		return c.labelValues(searchexpr.ServiceName)
	case kind != searchexpr.Field:
		return nil
	case seen != nil && c.negated:
		return seen
	}
	return c.sample(c.term.Typed, sampleLines, c.name()+":*")
}

// hasSyntax matches the values in which another product may see an operator, or a range such as 400-499.
var hasSyntax = regexp.MustCompile(`[^\pL\pM\d_ ./@-]|^[\d.]+-[\d.]+$`)

// isSuspect reports whether a test that matches no line would be a mistake, given some values of its name. It is none
// to exclude a user who has not signed in today.
func (c *check) isSuspect(values []string) bool {
	text := c.test.Text
	isQuantity := func(value string) bool {
		_, ok := searchexpr.ParseQuantity(value)
		return ok
	}
	isWord := func(value string) bool { return !isQuantity(value) }

	switch kind := c.term.Kind; {
	case kind == searchexpr.Level || kind == searchexpr.Severity:
		return logline.LevelOfName([]byte(text)) == logline.NoLevel && !strings.EqualFold(text, "unknown")
	case len(values) == 0:
		return true
	case c.test.Any || slices.Contains(values, text):
		return false
	case c.test.Bounds != nil:
		return !slices.ContainsFunc(values, c.isComparable)
	case c.test.Pattern != "":
		return someMatch(values, `(?i)`+c.test.Pattern)
	}

	wordAmongNumbers := isWord(text) && !slices.ContainsFunc(values, isWord)
	misspelled := !strings.ContainsFunc(text, unicode.IsDigit) && didyoumean.Nearest(text, values...) != ""
	isPart := c.test.Number == nil && someMatch(values, `(?i)`+regexp.QuoteMeta(text))
	return wordAmongNumbers || misspelled || isPart || hasSyntax.MatchString(text)
}

func someMatch(values []string, expr string) bool {
	re, err := regexp.Compile(expr)
	return err == nil && slices.ContainsFunc(values, re.MatchString)
}

func (c *check) isComparable(value string) bool {
	q, ok := searchexpr.ParseQuantity(value)
	bound := c.test.Bounds[0]
	return ok && (q.Unit == bound.Unit || q.Unit == searchexpr.Plain || bound.Unit == searchexpr.Plain)
}

// The parts of the expression for a name and a value in any notation: user = ann, 'user': 'ann' or \"user\":\"ann\".
const (
	color      = `\x1b\[[\d;]*m`
	beforeName = `(?i)(?:^|[^\pL\w]|\\[nt]|` + color + `)`
	aroundSign = `(?:[ "'\\]|` + color + `)*`
	afterValue = `(?:$|[^\pL\w])`
)

// checkAsText looks for lines that have the name and the value, but not as a field: redis:6379 within a message.
func (c *check) checkAsText() {
	name := c.term.Typed
	value := c.test.Text
	address := name + ":" + value

	// Programs write their fields with an equals sign or in JSON, so a line with the colon is a sign of an address. The
	// other lines may then have several addresses, of which only the first is a field.
	look := c.glance()
	terms := append(slices.Clone(c.others), searchexpr.Phrase(name), searchexpr.Phrase(value), "NOT "+c.name()+":*")
	if slices.ContainsFunc(c.first.lines, func(line string) bool { return strings.Contains(line, address) }) {
		look = &c.lookups
		terms = c.failing(searchexpr.Phrase(address))
	}

	sign := aroundSign + `(?:[:=：]|=>)` + aroundSign
	expr := beforeName + regexp.QuoteMeta(name) + sign + regexp.QuoteMeta(value) + afterValue
	line := look.lineWith(expr, terms...)
	if line == "" {
		return
	}

	whole := searchexpr.Span{From: c.term.NameSpan.From, To: c.test.To}
	if text := c.text(whole); strings.Contains(strings.ToLower(line), strings.ToLower(text)) {
		c.note("%s is read as the field %s. Some lines have this text elsewhere: put it in quotes to match them.",
			text, c.name())
		c.suggest(whole, searchexpr.Phrase(text))
		return
	}
	advice := " Search for the value alone to match them."
	if c.parsed.deletes {
		advice = "" // The value alone would take the lines of others, too.
	}
	c.note("Some lines contain %s with the value %s, but not in a field of exactly that name.%s",
		c.name(), searchexpr.Quote(value), advice)
}

// checkLooseMatch looks for the values that the full-text search of other products matches: the text in another case,
// or among other words. Quotes ask for the exact value, as a click on a value does, so there only case is in doubt.
func (c *check) checkLooseMatch() {
	text := c.test.Text
	if !strings.ContainsFunc(text, unicode.IsLetter) {
		return
	}
	loose := regexp.QuoteMeta(text)
	if c.negated || c.text(c.test.Span) == text {
		loose = `(.*\s)?` + loose + `(\W*\s.*|[.!])?`
	}

	// The word lets Bloom filters rule out blocks, which an expression that ignores case does not.
	terms := c.failing(searchexpr.Phrase(text), c.name()+"=~"+searchexpr.Phrase("(?i)"+loose))
	if values := c.glance().sample(c.term.Typed, 1, terms...); len(values) > 0 {
		c.note("The whole value of %s must match, and case matters.%s", c.name(), SomeValues(values))
	}
}

// maxLooseText keeps the lookup for a long value within the limits of a search.
const maxLooseText = 256

// checkNumbers says so if a comparison has to assume the unit of some numbers, or cannot read them.
func (c *check) checkNumbers() {
	assumed := map[searchexpr.Unit]string{}
	scale := c.term.Scale()
	if scale.Time == 0 {
		assumed[searchexpr.Duration] = "milliseconds"
	}
	if scale.Bytes == 0 {
		assumed[searchexpr.Size] = "bytes"
	}

	var unread []string
	typed := c.test.Bounds[len(c.test.Bounds)-1].Unit
	newest, lines := c.glance().sampleWithLines(c.term.Typed, sampleLines, append(c.others, c.name()+":*")...)
	c.checkSpacedUnits(&c.term.Name, lines)
	for _, value := range append(newest, c.first.values[c.term.Typed]...) {
		switch q, ok := searchexpr.ParseQuantity(value); {
		case !ok && c.term.IsDuration() && logline.OwnLatency([]byte(value)).Source != logline.NoUnit:
		case !ok:
			if unicode.IsDigit(rune(value[0])) && !slices.Contains(unread, value) {
				unread = append(unread, value)
			}
		case typed == searchexpr.Plain && assumed[q.Unit] != "":
			c.note("A number without a unit means %s for %s.", assumed[q.Unit], c.name())
		case q.Unit == searchexpr.Plain && q.Value != 0 && assumed[typed] != "" && !c.term.IsDuration():
			c.note("Values of %s without a unit are taken as %s.", c.name(), assumed[typed])
		}
	}
	if len(unread) > 0 {
		c.note("Some values of %s are not read as numbers.%s", c.name(), SomeValues(unread))
	}
}
