package logdiff

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"logstore/internal/bytesize"
)

// maxQuantities limits the numbers of one pattern that are compared.
const maxQuantities = 8

// quantity is a number in the text of a pattern, such as the duration in "took 35 ms".
type quantity struct {
	// anchor is the word before the number with the separators between them. It is empty if there is no such word.
	anchor string
	// spaced is set if a space precedes the unit, or the unit is spelled out.
	spaced bool
	// local is the unit, if it is written in a script without spaces.
	local localUnit
	numbers
}

// timeUnits has the units of time in seconds.
var timeUnits = map[string]float64{
	"ns": 1e-9, "us": 1e-6, "µs": 1e-6, "ms": 1e-3, "msec": 1e-3, "msecs": 1e-3, "millis": 1e-3, "milliseconds": 1e-3,
	"s": 1, "sec": 1, "secs": 1, "second": 1, "seconds": 1, "min": 60, "minute": 60, "minutes": 60,
}

// addQuantities records the numbers in the message of a line. A number counts if it has a unit, or if a word that does
// not announce an identifier precedes it.
func (p *pattern) addQuantities(e *entry, message string, index int32) {
	for at, found := 0, 0; at < len(message) && found < maxQuantities; {
		if !isDigit(message[at]) {
			at++
			continue
		}
		start := at
		at += nameLength(message[at:])
		if start > 0 && !strings.ContainsRune(" \t=:([", rune(message[start-1])) && wideEnd(message[:start]) == "" {
			continue
		}
		if at+1 < len(message) && message[at] == ':' && isDigit(message[at+1]) {
			continue // a time, or an address with a port
		}
		local := localUnitAt(message[at:])
		value, unit, spaced, ok := readQuantity(message[start:at]+local.symbol, message[at:])
		anchor, name := anchorOf(message[:start])
		isTag := strings.HasSuffix(anchor, name+"[") // Syslog writes a process as sshd[812].
		if !ok || unit == "" && (isTag || !isCount(name, value, at)) || strings.HasSuffix(anchor, "=") && e.has(name) {
			continue
		}
		found++
		q := p.quantity(anchor, unit)
		if q != nil && (len(q.samples) == 0 || q.samples[len(q.samples)-1].line != index) {
			q.samples, q.spaced = append(q.samples, sample{value, index}), q.spaced || spaced
			q.local = local
		}
	}
}

// quantity returns the quantity of a pattern with an anchor and a unit, or nil if the pattern has too many.
func (p *pattern) quantity(anchor, unit string) *quantity {
	i := slices.IndexFunc(p.quantities, func(q *quantity) bool { return q.anchor == anchor && q.unit == unit })
	if i >= 0 {
		return p.quantities[i]
	}
	if len(p.quantities) == maxQuantities {
		return nil
	}
	q := &quantity{anchor: strings.Clone(anchor), numbers: numbers{unit: unit}}
	p.quantities = append(p.quantities, q)
	return q
}

// nameLength returns the length of the word or number at the beginning of s, without a final full stop.
func nameLength(s string) int {
	n := 0
	for n < len(s) && s[n] < firstWideByte &&
		(isDigit(s[n]) || isLetter(s[n]) || s[n] >= 0x80 || strings.IndexByte("._-/", s[n]) >= 0) {
		n++
	}
	return len(strings.TrimRight(s[:n], "."))
}

// readQuantity reads a number, whose unit may be the first word of rest.
func readQuantity(text, rest string) (value float64, unit string, spaced, ok bool) {
	if value, unit, ok = parseNumber(text); unit != "" {
		return value, unit, false, ok
	}
	var name string
	if ok {
		rest = strings.TrimPrefix(rest, " ")
		name = rest[:nameLength(rest)]
	} else {
		name = strings.TrimLeft(text, "0123456789.")
		var err error
		if value, err = strconv.ParseFloat(text[:len(text)-len(name)], 64); err != nil {
			return 0, "", false, false
		}
	}
	if seconds := timeUnits[name]; seconds > 0 {
		return value * seconds, unitSeconds, true, true
	}
	if name == "bytes" {
		return value, unitBytes, true, true
	}
	if strings.HasSuffix(name, "B") {
		if size, err := bytesize.ParseFloat("1" + name); err == nil && !isDigit(name[0]) {
			return value * size, unitBytes, true, true
		}
	}
	return value, "", false, ok
}

// anchorOf returns the end of a text from its last word on, and that word, if only a few separators follow the word.
// In a text without spaces, the last characters are the anchor, and the word is unknown.
func anchorOf(before string) (anchor, name string) {
	end := len(strings.TrimRight(before, " \t=:(["))
	if wide := wideEnd(before[:end]); wide != "" {
		return before[end-len(wide):], ""
	}
	start := end
	for start > 0 && (isLetter(before[start-1]) || before[start-1] == '_') {
		start--
	}
	if end-start < 2 || len(before)-end > 3 || start > 0 && isDigit(before[start-1]) {
		return "", ""
	}
	return before[start:], before[start:end]
}

// isCount reports whether a number without a unit may measure something, by its name, its size and its offset in the
// message. Numbers far into a message belong to printed objects.
func isCount(name string, value float64, offset int) bool {
	return name != "" && !isIdentifier(name) && !namesProcess(name) && value < 1e9 && offset < maxText/2
}

// isIdentifier reports whether a name says that its number names something, and measures nothing.
func isIdentifier(name string) bool {
	name = strings.ToLower(name)
	return strings.HasSuffix(name, "id") || strings.HasSuffix(name, "port") || isCode(name)
}

// namesProcess reports whether a name says that its number is the ID of a process or a thread. The system chooses these
// IDs, so it is no news that they change.
func namesProcess(name string) bool {
	name = strings.ToLower(name)
	switch name {
	case "process", "thread", "child", "process_id", "thread_id":
		return true
	}
	last := name[strings.LastIndexByte(name, '_')+1:]
	return slices.Contains([]string{"pid", "ppid", "procid", "processid", "threadid"}, last)
}

// isCode reports whether a name says that its numbers are categories.
func isCode(name string) bool {
	name = strings.ToLower(name)
	return strings.Contains(name, "status") || strings.HasSuffix(name, "code") || isVersion(name)
}

func isVersion(name string) bool {
	return strings.HasSuffix(name, "version") || name == "release" || name == "build" || name == "commit"
}

// name returns the name of the quantity in a row: the word before it, unless that is a mere preposition.
func (q *quantity) name() string {
	_, name := anchorOf(q.anchor)
	switch strings.ToLower(name) {
	case "", "in", "of", "for", "after", "is", "was", "at", "to", "with", "by":
		return map[string]string{unitSeconds: "duration", unitBytes: "size", "": "number"}[q.unit]
	}
	return name
}

// stages returns the stages of a query that extract the quantity as the label "value".
func (q *quantity) stages() string {
	anchor := `(?:^|[ =:(\[])`
	if q.anchor != "" {
		anchor = regexp.QuoteMeta(q.anchor)
	}
	switch {
	case q.local.name != "":
		return regexpStage(anchor+`(?P<value>[\d.]+) ?`+q.local.name) +
			" | label_format value=`{{.value}}" + q.local.symbol + "`"
	case q.unit == unitSeconds && q.spaced:
		return regexpStage(anchor+`(?P<value>[\d.]+) ?(?P<unit>ns|us|µs|ms|millis|s|m)`) +
			" | label_format value=`{{.value}}{{.unit | replace \"millis\" \"ms\"}}`"
	case q.unit == unitSeconds:
		return regexpStage(anchor + `(?P<value>(?:[\d.]+(?:ns|us|µs|ms|s|m|h))+)\b`)
	case q.unit == unitBytes:
		return regexpStage(anchor + `(?P<value>[\d.]+(?: ?[kKMGT]i?B)?)(?:\b| ?B)`)
	}
	return regexpStage(anchor + `(?P<value>\d+(?:\.\d+)?)`)
}
