package searchexpr

import (
	"fmt"
	"regexp"
	"strings"
)

// The syntax of other products is accepted by the parser where its meaning is plain. This file has the other forms.
// Those that no log contains are refused. Those that may be text are taken as text, with a remark.

var refusals = []struct {
	form    *regexp.Regexp
	message string
	hint    string
}{
	{
		regexp.MustCompile(`^(?:\|[=~>]?|![=~])(?:[\s"]|$)`),
		"unexpected operator",
		"a line filter must follow the terms, outside of parentheses; " +
			"to search for the operator itself, put it in double quotes",
	},
	{
		regexp.MustCompile(`^(?:_time:|(?:earliest|latest)=(?:[-@]|now))`),
		"time filters are not supported in a search",
		"set the time range instead",
	},
	{
		regexp.MustCompile(`^_stream:\{`),
		"unexpected _stream",
		`begin the search with the selector, as in {app="web"} timeout`,
	},
}

// refuseForeign fails if a text begins with one of the refusals.
func (p *parser) refuseForeign(text string) bool {
	for _, r := range refusals {
		if r.form.MatchString(text) {
			p.fail(p.pos, r.message, r.hint)
			return true
		}
	}
	return false
}

// network matches a range of addresses, such as 10.0.0.0/8.
var network = regexp.MustCompile(`^(?:\d+(?:\.\d+){3}|[[:xdigit:]:]*::)/\d{1,3}$`)

const networkAdvice = "IP address ranges are not supported: write 10.1.*, or use ip() in LogQL."

// lookalikes match a word or a value without quotes.
var lookalikes = []struct {
	form   *regexp.Regexp
	advice string
}{
	{
		regexp.MustCompile(`^/[^/]*[.+*?|\[(\\^$].*/i?$|^[~^]|\.\+|\.\*.|\[\w-\w\]|\w\$$`),
		`A regular expression is written name=~"...".`,
	},
	{
		regexp.MustCompile(`\|(?:stats|top|histogram|where|sort|limit|head|fields|` + strings.Join(stageNames, "|") +
			`)$|\w\|$`),
		"A pipe needs a space on each side of its |.",
	},
	{regexp.MustCompile("^(?:\\|[=~>]|![=~])`|.\\|[=~>]"), "A line filter needs a space on each side of its operator."},
	{regexp.MustCompile(`^!>`), `This line filter must follow another stage, as in |= "" !> "<_> ok".`},
	{regexp.MustCompile(`\||&&|^&$`), "The operators are AND and OR, with spaces around them."},
	{regexp.MustCompile(`\w[~^][\d.]*$`), "Searches do not support fuzzy matching or boosts."},
	{regexp.MustCompile(`^[^=]*\?[^=]*$|^%.*\pL$|\pL%$`), "The only wildcard is the star."},
	{regexp.MustCompile(`\\(?:\W|$)`), "Backslashes do not escape here: put special characters in double quotes."},
	{network, networkAdvice},
	{regexp.MustCompile(`^[!=]|^-$`), "A negation is written -term or NOT term."},
	{
		regexp.MustCompile(`^(?:i|re|exact|seq|range|contains\w*|like|match|is(?:not)?null|exists|TERM|CASE)[(\[].`),
		"Searches do not support functions: write name:value, name:*part*, name:* or name:[1 TO 5].",
	},
}

var (
	sqlWord = regexp.MustCompile(`^(?:I?LIKE|BETWEEN|CONTAINS|EXISTS|IS|WHERE|XOR|NEAR)$`)
	// sqlPhrase matches operators of SQL in small letters, where what follows them is no prose.
	sqlPhrase = regexp.MustCompile(`^(?:in\s*\(|(?:i?like|contains)\s+["'%]|between\s+\d+\s+(?i:and)|is (?:not )?null)`)
	valueList = regexp.MustCompile(`^\w+(?:,\w+)+$`)
	wildName  = regexp.MustCompile(`^[\w.@]*\*[\w.*]*:[^\s:]`)
	// starred matches a text with a single star beside a word, but neither "*/*" nor "SELECT * FROM".
	starred = regexp.MustCompile(`^\*[\pL\d]|[\pL\d]\.?\*(?:\pL|$)`)
)

var (
	// foreignCommands begin the queries of other products.
	foreignCommands = byName(
		"filter where search", "To filter lines, write only the condition, as in action:buy.",
		"stats fields display sort parse", "A pipe comes after a search, as in * | stats count() or * | fields a, b.",
		"from source", "To choose a service, write service:NAME.",
	)
	// likeArguments matches the text after such a word, unless it is prose.
	likeArguments = regexp.MustCompile(
		`^(?:[@(]|[\w.]+\s*[=!<>(,]|[^|\s]+\s+(?:\|\s|(?i:(?:not\s+)?(?:like|in))\s*["'/(\[]))`)
)

func (p *parser) remark(at Span, instead, note string) {
	p.Remarks = append(p.Remarks, Remark{Note: note, Instead: instead, Span: at})
}

func (p *parser) remarkOnWord(at Span) {
	word := p.Text[at.From:at.To]
	asWord := fmt.Sprintf("%q is searched for as a word. ", word)
	next := strings.TrimSpace(p.Text[at.To:])

	switch operator := strings.ToUpper(word); {
	case next != "" && (operator == "NOT" || p.terms > 1 && (operator == "OR" || operator == "AND")):
		p.remark(at, operator, asWord+"The operator is "+operator+".")
	case next != "" && strings.HasSuffix(word, ":") && fieldStart.FindString(word) == word:
		at.To += strings.Index(p.Text[at.To:], next)
		p.remark(at, word, asWord+"To match a field, remove the space after the colon.")
	case p.terms > 1 && (sqlWord.MatchString(word) || sqlPhrase.MatchString(p.Text[at.From:])):
		p.remark(at, "", asWord+"For a field, write name:(a OR b), name:*part*, name:* or name:[1 TO 5].")
	case p.terms == 1 && foreignCommands[strings.ToLower(word)] != "" && likeArguments.MatchString(next):
		p.remark(at, "", asWord+foreignCommands[strings.ToLower(word)])
	case wildName.MatchString(word):
		p.remark(at, "", asWord+"Field names cannot contain wildcards.")
	default:
		p.remarkOnText(at)
	}
}

func (p *parser) remarkOnValue(at Span) {
	value := p.Text[at.From:at.To]
	if strings.EqualFold(value, "null") {
		p.remark(at, `""`, `null is taken as text. A field that is null or missing equals "".`)
	}
	if valueList.MatchString(value) {
		p.remark(at, "("+strings.ReplaceAll(value, ",", " OR ")+")", fmt.Sprintf("%q is taken as one value.", value))
		return
	}
	p.remarkOnText(at)
}

func (p *parser) remarkOnText(at Span) {
	text := p.Text[at.From:at.To]
	for _, l := range lookalikes {
		if l.form.MatchString(text) {
			p.remark(at, "", Phrase(text)+" is taken as text. "+l.advice)
			return
		}
	}
}

// remarkOnPhrase is about the forms that other products interpret even within quotes.
func (p *parser) remarkOnPhrase(at Span, text string) {
	switch {
	case network.MatchString(text):
		p.remark(at, "", Phrase(text)+" is taken as text. "+networkAdvice)
	case starred.MatchString(text):
		p.remark(at, "", Phrase(text)+" is taken as text. A star is a wildcard only outside of quotes.")
	}
}

func (p *parser) remarkOnNegation(at Span) {
	text := p.Text[at.From:at.To]
	if _, isQuantity := ParseQuantity(strings.TrimRight(text, ",.:;")); isQuantity {
		p.remark(at, Phrase(text), NegationNote(text))
	}
}

// NegationNote returns the note on a negation that may have been meant as text, such as -1 or NOT FOUND.
func NegationNote(typed string) string {
	return typed + " is read as a negation. To search for this text, put it in quotes."
}
