package mcp

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline/meaning"
)

// The marks of a gap. Each has the number of bytes or items that are left out.
const (
	gapInText  = "[+%d bytes]"
	gapInList  = " and %d more"
	gapOfQuery = "logql: left out, it has %d bytes"
)

var (
	quotedText = regexp.MustCompile(`"(?:[^"\\\n]|\\.)*"|` + "`[^`\n]*`")
	gapMark    = regexp.MustCompile(
		markPattern(gapInText) + "|" + markPattern(gapInList) + "|" + markPattern(gapOfQuery))
)

func markPattern(mark string) string { return strings.Replace(regexp.QuoteMeta(mark), "%d", `\d+`, 1) }

// hasGap reports whether a row or a note has the mark of a shortened text or list. It reads what the agent will read,
// so no tool can show a gap and call its result complete.
func hasGap(row string) bool {
	return gapMark.MatchString(row) && gapMark.MatchString(quotedText.ReplaceAllString(row, `""`))
}

// quote returns a text in quotes, with escapes for quotes and for all that is not printable. If that takes more than
// about width bytes, the middle is left out: "beginning"[+120 bytes]"end".
func quote(text string, width int) string { return quoteAround(text, width, -1) }

// quoteAround is quote for a text in which the place focus matters. If that place would be left out, the text around it
// is shown in place of the end. If the beginning has that place, the root cause of a stack trace is the focus.
func quoteAround(text string, width, focus int) string {
	if !isLong(text, width) {
		return strconv.Quote(text)
	}
	head, from, to := fitting(text, width*3/5), len(text)-fittingEnd(text, width*2/5), len(text)
	if focus < head*3/4 {
		focus = meaning.CauseIndex(text)
	}
	if focus >= head*3/4 && focus < from {
		from = max(head, focus-fittingEnd(text[:focus], width/10))
		to = from + fitting(text[from:], width*2/5)
	}
	out := strconv.Quote(text[:to])
	if from > head {
		out = fmt.Sprintf("%q"+gapInText+"%q", text[:head], from-head, text[from:to])
	}
	if to < len(text) {
		out += fmt.Sprintf(gapInText, len(text)-to)
	}
	return out
}

// isLong reports whether quote shortens a text. It does not if the mark of the gap would take most of what is saved.
func isLong(text string, width int) bool {
	const mark = 20
	return fitting(text, width+mark) < len(text)
}

// fitting returns the length of the longest beginning of a text that takes at most width bytes with its escapes.
func fitting(text string, width int) (n int) {
	for n < len(text) {
		_, size := utf8.DecodeRuneInString(text[n:])
		if width -= escapedSize(text[n : n+size]); width < 0 {
			break
		}
		n += size
	}
	return n
}

// fittingEnd is fitting for the end of a text.
func fittingEnd(text string, width int) (n int) {
	for n < len(text) {
		_, size := utf8.DecodeLastRuneInString(text[:len(text)-n])
		if width -= escapedSize(text[len(text)-n-size : len(text)-n]); width < 0 {
			break
		}
		n += size
	}
	return n
}

func escapedSize(character string) int {
	var buf [16]byte
	return len(strconv.AppendQuote(buf[:0], character)) - len(`""`)
}

// printable escapes all that is not printable. It is for LogQL and for errors, whose text from logs is in quotes
// already.
func printable(text string) string {
	var b strings.Builder
	for _, r := range text {
		if strconv.IsPrint(r) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return b.String()
}

var identifier = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]{0,99}$`)

// word returns a name or a level, in quotes unless it is an identifier.
func word(text string) string {
	if identifier.MatchString(text) {
		return text
	}
	return quote(text, valueWidth)
}

// valueWidth is the number of bytes to which the value of a label is shortened.
const valueWidth = 100

// labelsText returns labels as name="value". Each kind of clue has room of its own, so no label crowds out a trace ID,
// the service or an error. The other labels get about width bytes, the shortest first.
func labelsText(set labels.Labels, width int) string {
	type pair struct {
		name string
		text string
		clue clue
	}
	var pairs []pair
	set.Range(func(l labels.Label) {
		c, most := clueOf(l.Name), max(min(width, valueWidth), width/3)
		if l.Name == serviceLabel || l.Name == meaning.EventName {
			c = traceClue
		} else if c == errorClue {
			most = width
		}
		pairs = append(pairs, pair{l.Name, word(l.Name) + "=" + quote(l.Value, most), c})
	})
	slices.SortStableFunc(pairs, func(a, b pair) int {
		return cmp.Or(cmp.Compare(lateness(a.name), lateness(b.name)), cmp.Compare(len(a.text), len(b.text)))
	})

	room := [...]int{noClue: width, errorClue: 2 * width, traceClue: max(width, valueWidth)}
	var kept []pair
	for _, p := range pairs {
		if room[p.clue] > 0 {
			room[p.clue] -= len(p.text) + 1
			kept = append(kept, p)
		}
	}
	slices.SortFunc(kept, func(a, b pair) int { return cmp.Compare(a.name, b.name) })

	texts := make([]string, len(kept))
	for i, p := range kept {
		texts[i] = p.text
	}
	return "{" + strings.Join(texts, " ") + andMore(len(pairs)-len(kept)) + "}"
}

// lateness puts the attributes of a resource behind those of a record, which say what happened.
func lateness(name string) int {
	if name != serviceLabel && meaning.NamesBackground(name) {
		return 1
	}
	return 0
}

// valuesText returns quoted values, as many as fit into about width bytes.
func valuesText(values []string, width int) string {
	quoted := make([]string, len(values))
	for i, value := range values {
		quoted[i] = quote(value, max(min(width, valueWidth), width/3))
	}
	return join(quoted, ", ", width)
}

// join joins the first text and those that follow within width bytes, and says how many it has left out.
func join(texts []string, separator string, width int) string {
	return joinFirst(texts, len(texts), separator, width)
}

// joinFirst is join for the first of total texts.
func joinFirst(texts []string, total int, separator string, width int) string {
	for i, text := range texts {
		width -= len(text) + len(separator)
		if width < 0 && i > 0 {
			texts = texts[:i]
			break
		}
	}
	return strings.Join(texts, separator) + andMore(total-len(texts))
}

// andMore returns the gap at the end of a list that lacks n items.
func andMore(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(gapInList, n)
}

// logQLLine returns the line of a row that has its query. A query is never shortened, because it would not run.
func (r *result) logQLLine(query string) string {
	if query = printable(query); len(query) > r.budget/4 {
		return fmt.Sprintf("\n  "+gapOfQuery, len(query))
	}
	return "\n  logql: " + query
}
